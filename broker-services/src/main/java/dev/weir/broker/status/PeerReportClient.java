// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.status.core.GroupLag.RecordPosition;
import dev.weir.broker.status.core.NodeReport;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// How other nodes are asked. Any thread; never blocks.
public interface PeerReportClient {

    /// @return empty if the node does not answer in time
    CompletableFuture<Optional<NodeReport>> report(int nodeId);

    /// Checks that a node responds at its internal address.
    ///
    /// @return its metadata offset; empty if it does not respond in time, or another node responds
    CompletableFuture<Optional<Long>> ping(int nodeId);

    /// Times of records in partitions that a node leads, in milliseconds since 1970.
    ///
    /// @return without those that it cannot tell; empty if it does not answer in time
    CompletableFuture<Map<RecordPosition, Long>> timestamps(
            int nodeId, Collection<RecordPosition> positions);
}
