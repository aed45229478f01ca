// SPDX-License-Identifier: Apache-2.0

/// Relays a client's requests to leaders and coordinators in the client's own protocol.
///
/// [GatewayService] opens a [GatewaySession] for each client connection. Requests and responses are
/// opaque here: the protocol adapter splits, encodes and merges them.
@NullMarked
package dev.weir.broker.service.gateway;

import org.jspecify.annotations.NullMarked;
