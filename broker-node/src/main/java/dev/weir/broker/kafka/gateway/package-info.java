// SPDX-License-Identifier: Apache-2.0

/// Gateway mode, in which the whole cluster appears to Kafka clients as a single broker. It serves
/// clients that can reach only one address, such as a load balancer or a forwarded port.
///
/// [GatewayApis] wraps the handlers of APIs that must reach a partition leader or a group
/// coordinator. This package only splits requests and merges responses. The gateway service routes
/// the parts, and the regular handlers of the target nodes make all other decisions.
@NullMarked
package dev.weir.broker.kafka.gateway;

import org.jspecify.annotations.NullMarked;
