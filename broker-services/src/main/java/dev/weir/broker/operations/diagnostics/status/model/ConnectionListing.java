// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.model;

import dev.weir.broker.foundation.net.ClientConnection;

import java.util.List;

/// The oldest connections that match a query.
///
/// @param matches the total number of matching connections, including those beyond the query's
///   limit
/// @param unresponsiveNodes the nodes whose connections are unknown
public record ConnectionListing(
        List<ClientConnection> connections, int matches, List<Integer> unresponsiveNodes) {}
