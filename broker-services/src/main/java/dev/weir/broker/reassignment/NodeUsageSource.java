// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.reassignment;

import dev.weir.broker.reassignment.core.NodeUsage;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Provides the disk space and replica sizes of one node. Thread-safe; never blocks.
@FunctionalInterface
public interface NodeUsageSource {
    /// Reads the node's disks and its replicas of the given topics.
    ///
    /// @return a future that fails if the node does not respond within a few seconds
    CompletableFuture<NodeUsage> read(Set<UUID> topicIds);
}
