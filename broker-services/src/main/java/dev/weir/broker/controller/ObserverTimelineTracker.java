// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TimelinePosition;
import dev.weir.common.TimelineRelation;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// Remembers the positions with which observers have called this voter, in order to report those
/// that its metadata does not continue (ADR 0045). Thread-safe.
public final class ObserverTimelineTracker {

    /// How long a call is remembered.
    public static final long REMEMBERED_MINUTES = 10;

    /// The time after which an active controller that is behind an observer cannot be lagging. A
    /// controller that has been replaced steps down much sooner.
    static final long MAX_LAG_NS = TimeUnit.SECONDS.toNanos(10);

    private static final int MAX_NODES = 1_000;

    /// The calls of one observer with one position.
    private record Calls(TimelinePosition position, long firstNs, long lastNs) {}

    @GuardedBy("this")
    private final TreeMap<Integer, Calls> byNode = new TreeMap<>();

    /// Records a call.
    ///
    /// @param nowNs as given by `System.nanoTime`
    synchronized void onCall(int nodeId, Optional<TimelinePosition> position, long nowNs) {
        var previous = byNode.remove(nodeId);
        if (position.isPresent() && byNode.size() < MAX_NODES) {
            long firstNs =
                    previous != null && previous.position().equals(position.get())
                            ? previous.firstNs()
                            : nowNs;
            byNode.put(nodeId, new Calls(position.get(), firstNs, nowNs));
        }
    }

    /// Returns `DIVERGED` or `OTHER_FORMATION` for each observer that `image` does not continue, by
    /// node id. After a quorum recovery, a divergence is expected and is not reported.
    synchronized SortedMap<Integer, TimelineRelation> mismatches(
            ClusterImage image, boolean isActiveController, long nowNs) {
        byNode.values()
                .removeIf(
                        calls ->
                                TimeUnit.NANOSECONDS.toMinutes(nowNs - calls.lastNs())
                                        >= REMEMBERED_MINUTES);
        var mismatches = new TreeMap<Integer, TimelineRelation>();
        byNode.forEach(
                (nodeId, calls) -> {
                    var relation = image.relationTo(calls.position());
                    boolean isRolledBack =
                            switch (relation) {
                                case DIVERGED ->
                                        !RecoveryEpoch.isRecoveredSince(
                                                calls.position().offset(), image.offset());
                                case BEHIND ->
                                        isActiveController && nowNs - calls.firstNs() >= MAX_LAG_NS;
                                case DESCENDS, UNKNOWN, OTHER_FORMATION -> false;
                            };
                    if (isRolledBack) {
                        mismatches.put(nodeId, TimelineRelation.DIVERGED);
                    } else if (relation == TimelineRelation.OTHER_FORMATION) {
                        mismatches.put(nodeId, relation);
                    }
                });
        return mismatches;
    }
}
