// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.concurrent.ThreadFactory;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/// The thread settings and the load limit for a node's group and transaction coordinators.
///
/// @param count the maximum number of threads for one coordinator; at least 1
/// @param environments creates one coordinator thread, together with its timers and its access to
///   metadata and logs
/// @param loadLimiter limits how much state the coordinators load from their internal topics
public record CoordinatorThreads(
        int count,
        Function<ThreadFactory, NodeCoordinatorEnvironment> environments,
        ShardLoadLimiter loadLimiter) {

    /// @param mayExpire whether this node's wall clock is reliable enough to expire stored state
    public CoordinatorThreads(
            int count,
            MetadataSource metadata,
            PartitionRegistry partitions,
            BooleanSupplier mayExpire,
            ShardLoadLimiter loadLimiter) {
        this(
                count,
                threads -> new NodeCoordinatorEnvironment(threads, metadata, partitions, mayExpire),
                loadLimiter);
    }
}
