// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;

/// Keeps a node from loading more group and transaction coordinator state than its heap can hold
/// (ADR 0050). A *shard* is the in-memory state of one partition of `__consumer_offsets` or
/// `__transaction_state`.
///
/// The shards normally fit, even when nodes fail. But after an operator has removed nodes or
/// reduced their heaps, the existing state may be several times too large. Loading it would crash
/// the partitions' leader, and then each node that takes over. A node that reaches its limit
/// therefore leaves some partitions unloaded, and reports the problem in the cluster's health
/// report.
///
/// Thread-safe; never blocks.
public final class ShardLoadLimiter {
    private final long limitBytes;
    private final NodeProblemRegistry problems;
    private final AtomicLong usedBytes = new AtomicLong();

    /// The topic name of each partition that is not loaded for lack of memory.
    @GuardedBy("this")
    private final Map<TopicIdPartition, String> refused = new HashMap<>();

    /// @param limitBytes the limit for the shards of all coordinators together
    public ShardLoadLimiter(long limitBytes, NodeProblemRegistry problems) {
        this.limitBytes = limitBytes;
        this.problems = problems;
    }

    /// Returns a limiter that refuses nothing.
    public static ShardLoadLimiter unlimited() {
        return new ShardLoadLimiter(Long.MAX_VALUE, new NodeProblemRegistry());
    }

    /// Counts a change of a shard's size, and returns whether the total is within the limit.
    boolean add(long bytes) {
        return usedBytes.addAndGet(bytes) <= limitBytes;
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
                        Severity.BROKEN,
                        "the groups, transactional ids or schemas in %d partition(s) of %s are unavailable, because the node's coordinators would need more than %d bytes of heap"
                                .formatted(
                                        refused.size(),
                                        String.join(" and ", new TreeSet<>(refused.values())),
                                        limitBytes),
                        "Start the nodes that are down. Otherwise increase WEIR_HEAP, or add nodes"
                                + " and run 'weir cluster balance'."));
    }
}
