// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.security.RequestContext;
import dev.weir.replica.storage.OrphanedPartition;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Admin operations on the log files of a local or remote node: estimating what stricter retention
/// would delete, and listing or deleting orphaned partitions.
///
/// The caller must already have authorized the request. Implementations are thread-safe and do not
/// block.
public interface NodeStorageAdmin {

    /// Estimates deletions in partitions that the node leads.
    ///
    /// @return the estimates by index in `queries`, without the partitions that the node cannot
    ///   evaluate now; fails if the node does not respond
    CompletableFuture<Map<Integer, RetentionImpactEstimate>> estimate(
            List<RetentionImpactQuery> queries);

    /// Lists the node's orphaned partitions, and optionally deletes them durably.
    ///
    /// @param topicIds the topics to select; empty selects all
    /// @param caller the caller, which a remote node authorizes again
    /// @return the selected partitions; fails if the node does not respond or its disk fails
    CompletableFuture<List<OrphanedPartition>> orphans(
            Set<UUID> topicIds, boolean deletes, RequestContext caller);

    /// Gives access to the storage of any node.
    @FunctionalInterface
    interface Locator {

        /// @param timeoutMs how long each call to another node may take
        NodeStorageAdmin of(int nodeId, long timeoutMs);
    }
}
