// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault;
import dev.weir.common.TopicIdPartition;

import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Measures how long the replicas of a node have had their faults, from periodic samples. Keeps one
/// entry for each faulty replica. Not thread-safe.
public final class ReplicaFaultTracker {

    /// A fault of one replica at the time of a sample.
    ///
    /// @param position the high watermark of a stalled replica, so that progress starts a new
    ///   measurement; 0 for the other kinds
    public record Observation(ReplicaFault.Kind kind, TopicIdPartition partition, long position) {}

    private Map<Observation, Long> sinceMs = Map.of();

    /// Takes a sample of all current faults, and summarizes them by kind.
    ///
    /// @param nowMs monotonic time
    public List<ReplicaFault> sample(Collection<Observation> observations, long nowMs) {
        var next = new HashMap<Observation, Long>();
        var faults = new EnumMap<ReplicaFault.Kind, ReplicaFault>(ReplicaFault.Kind.class);
        for (var each : observations) {
            long startMs = sinceMs.getOrDefault(each, nowMs);
            next.put(each, startMs);
            faults.merge(
                    each.kind,
                    new ReplicaFault(each.kind, 1, each.partition, nowMs - startMs),
                    ReplicaFaultTracker::combine);
        }
        sinceMs = next;
        return List.copyOf(faults.values());
    }

    private static ReplicaFault combine(ReplicaFault one, ReplicaFault other) {
        var oldest = other.durationMs() > one.durationMs() ? other : one;
        return new ReplicaFault(
                one.kind(), one.count() + other.count(), oldest.example(), oldest.durationMs());
    }
}
