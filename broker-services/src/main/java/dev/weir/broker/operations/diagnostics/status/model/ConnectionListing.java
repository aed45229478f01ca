// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.model;

import dev.weir.broker.foundation.net.ClientConnection;

import java.util.List;

/// The result of a query for the cluster's client connections. If more connections match than the
/// query's limit allows, the oldest ones are returned.
///
/// @param matches the total number of matching connections, including those beyond the query's
///   limit
/// @param unresponsiveNodes the nodes that did not respond, whose connections are therefore missing
public record ConnectionListing(
        List<ClientConnection> connections, int matches, List<Integer> unresponsiveNodes) {}
