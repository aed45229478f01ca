// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/// Keeps a node from loading more coordinator state than its heap can hold (ADR 0050). A *shard* is
/// the in-memory state of one partition of a coordinator's topic, such as `__consumer_offsets`.
///
/// The shards normally fit into the coordinators' share of the heap, even when nodes fail. But
/// after an operator has removed nodes or reduced their heaps, the existing state may be several
/// times too large. Loading it would crash the partitions' leader, and then each node that takes
/// over. The excess is therefore a [HeapReservation], which leaves less memory for requests. A node
/// that cannot reserve more leaves some partitions unloaded, and reports the problem in the
/// cluster's health report.
///
/// Thread-safe; never waits for memory.
public final class ShardLoadLimiter {
    private final long shareBytes;
    private final long limitBytes;
    private final ParentMemoryBudget heap;
    private final HeapReservation excess;
    private final NodeProblemRegistry problems;

    @GuardedBy("this")
    private long usedBytes;

    /// The topic name of each partition that is not loaded for lack of memory.
    @GuardedBy("this")
    private final Map<TopicIdPartition, String> refused = new HashMap<>();

    /// @param shareBytes the heap that is set aside for the shards of all coordinators together
    /// @param limitBytes the size of those shards at which loading stops; at least `shareBytes`
    /// @param heap the budget from which the excess over `shareBytes` is reserved
    public ShardLoadLimiter(
            long shareBytes,
            long limitBytes,
            ParentMemoryBudget heap,
            NodeProblemRegistry problems) {
        this.shareBytes = shareBytes;
        this.limitBytes = limitBytes;
        this.heap = heap;
        this.excess = new HeapReservation(heap);
        this.problems = problems;
    }

    /// Returns a limiter that refuses nothing.
    public static ShardLoadLimiter unlimited() {
        return new ShardLoadLimiter(
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                new ParentMemoryBudget(1),
                new NodeProblemRegistry());
    }

    /// Counts a change of the size of a shard that is loading, unless it is a growth beyond the
    /// limit or into memory that is in use.
    synchronized boolean tryLoad(long changeBytes) {
        long totalBytes = usedBytes + changeBytes;
        boolean fits =
                (changeBytes <= 0 || totalBytes <= limitBytes)
                        && excess.tryResize(excessOf(totalBytes));
        if (fits) {
            usedBytes = totalBytes;
        }
        return fits;
    }

    /// Counts a change of the size of a loaded shard, unless it is a growth that cannot be
    /// reserved. It may take memory that requests still hold, so that a burst unloads no shard.
    synchronized boolean tryAdd(long changeBytes) {
        long totalBytes = usedBytes + changeBytes;
        long growthBytes = excessOf(totalBytes) - excessOf(usedBytes);
        boolean fits = growthBytes <= 0 || growthBytes <= heap.reservableBytes();
        if (fits) {
            usedBytes = totalBytes;
            excess.resize(excessOf(totalBytes));
        }
        return fits;
    }

    private long excessOf(long totalBytes) {
        return Math.max(0, totalBytes - shareBytes);
    }

    /// Reports a partition until it is [cleared][#clearRefusal].
    synchronized void reportRefusal(TopicIdPartition id, String topic) {
        refused.put(id, topic);
        report();
    }

    /// Called when a partition has been loaded, or has another leader.
    synchronized void clearRefusal(TopicIdPartition id) {
        if (refused.remove(id) != null) {
            report();
        }
    }

    @GuardedBy("this")
    private void report() {
        if (refused.isEmpty()) {
            problems.clear(HealthCode.COORDINATOR_STATE_TOO_LARGE);
            return;
        }
        problems.raise(
                new NodeProblem(
                        HealthCode.COORDINATOR_STATE_TOO_LARGE,
                        "the groups, transactional ids or schemas in %d partition(s) of %s are unavailable, because the node's coordinators would need more than the %d bytes of heap that they can get"
                                .formatted(
                                        refused.size(),
                                        String.join(" and ", new TreeSet<>(refused.values())),
                                        Math.min(limitBytes, shareBytes + excess.maxBytes())),
                        "Start the nodes that are down. Otherwise increase WEIR_HEAP, or add nodes"
                                + " and run 'weir cluster balance'."));
    }
}
