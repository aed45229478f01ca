// SPDX-License-Identifier: Apache-2.0

/// Gateway mode, in which the whole cluster appears to Kafka clients as a single broker. It serves
/// clients that can reach only one address, such as a load balancer or a forwarded port.
///
/// [GatewayHandlerFactory] replaces the handlers of APIs that must reach a partition leader or a
/// group coordinator. [GatewayRouter] selects the target node. Requests for other nodes are
/// forwarded in the Kafka protocol to their internal addresses, over an [UpstreamConnection] that
/// belongs to the client's connection. The local node's share goes to its regular handlers.
///
/// This package only splits requests and merges responses ([FanOutHandler]). All other decisions
/// are made by the target nodes.
@NullMarked
package dev.weir.broker.kafka.gateway;

import org.jspecify.annotations.NullMarked;
