// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.status.core.GroupLag.RecordPosition;
import dev.weir.broker.status.core.NodeReport;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Requests status reports and record timestamps from other nodes, and pings them. Thread-safe;
/// never blocks.
public interface PeerReportClient {

    /// Requests a node's status report.
    ///
    /// @return empty if the node does not respond in time
    CompletableFuture<Optional<NodeReport>> report(int nodeId);

    /// Checks that a node responds at its internal address.
    ///
    /// @return its metadata offset; empty if it does not respond in time, or another node responds
    CompletableFuture<Optional<Long>> ping(int nodeId);

    /// Requests the timestamps of records in partitions that a node leads, in epoch milliseconds.
    ///
    /// @return the timestamps that the node found; empty if it does not respond in time
    CompletableFuture<Map<RecordPosition, Long>> timestamps(
            int nodeId, Collection<RecordPosition> positions);
}
