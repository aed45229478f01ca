// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.timeline.TimelinePosition;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// Runs on a voter of the metadata quorum, and detects observers (non-voting nodes) that have
/// applied metadata changes which this voter does not have. That happens, for example, if the voter
/// was restored from an older copy of its disk (ADR 0045).
///
/// Requests from an observer include its position in the metadata history. This class remembers
/// each observer's latest position, and reports the positions that do not match the voter's
/// history. Thread-safe.
public final class ObserverTimelineTracker {

    /// How long a call is remembered.
    public static final long REMEMBERED_MINUTES = 10;

    /// The time after which an active controller that is behind an observer cannot be lagging. A
    /// controller that has been replaced steps down much sooner.
    static final long MAX_LAG_NS = TimeUnit.SECONDS.toNanos(10);

    private static final int MAX_NODES = 1_000;

    /// The calls of one observer with one position.
    ///
    /// @param lastRegistrationNumber the highest one in this voter's image at the last call
    private record Calls(
            TimelinePosition position, long lastRegistrationNumber, long firstNs, long lastNs) {}

    @GuardedBy("this")
    private final TreeMap<Integer, Calls> byNode = new TreeMap<>();

    /// Records a call.
    ///
    /// @param image this voter's latest image
    /// @param nowNs as given by `System.nanoTime`
    synchronized void onCall(
            int nodeId, Optional<TimelinePosition> position, ClusterImage image, long nowNs) {
        var previous = byNode.remove(nodeId);
        if (position.isPresent() && byNode.size() < MAX_NODES) {
            long firstNs =
                    previous != null && previous.position().equals(position.get())
                            ? previous.firstNs()
                            : nowNs;
            byNode.put(
                    nodeId,
                    new Calls(
                            position.get(),
                            image.brokers().lastRegistrationNumber(),
                            firstNs,
                            nowNs));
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
        byNode.entrySet().removeIf(node -> hasJoinedSince(node.getValue(), node.getKey(), image));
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

    /// Returns whether a later process of the node has joined, possibly through another voter.
    private static boolean hasJoinedSince(Calls calls, int nodeId, ClusterImage image) {
        return image.brokers()
                .broker(nodeId)
                .filter(broker -> !broker.isFenced())
                .map(broker -> broker.registration().registrationNumber())
                .filter(number -> number > calls.lastRegistrationNumber())
                .isPresent();
    }
}
