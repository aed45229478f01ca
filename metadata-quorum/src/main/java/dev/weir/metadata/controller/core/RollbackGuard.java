// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.record.MetadataRecord;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Keeps a controller from reusing leader epochs and producer ids after its metadata was restored
/// from an older copy (ADR 0045).
///
/// A quorum voter cannot tell such a restore from an ordinary restart. The evidence comes from
/// observers (brokers that do not vote), which report their latest applied metadata in each request
/// to the controller. If the controller lacks that metadata, the controller's metadata was
/// restored. There are two protections:
///
/// - **Skipping epochs when a restore cannot be ruled out.** This applies after a *cold start*,
///   when a node becomes the controller without having registered with another controller since it
///   started. An observer may then know epochs that the controller does not, unless the observer
///   has reported metadata that the controller also has. For each observer without such a report,
///   [EpochSkip] raises the leader epochs of its partitions by a large step, before the controller
///   makes any other change. A controller that is the only voter first waits a limited time for the
///   reports.
/// - **Stopping when a restore is proven.** The controller makes no more changes once enough
///   observers report metadata that it lacks. The number of such observers must exceed half the
///   number of voters, for example two observers for three voters. A single observer therefore
///   cannot stop a quorum of several voters.
///
/// These protections have two limits. Restored voters serve clients until enough observers have
/// called, which never happens with three voters and one observer. Conversely, an observer from a
/// discarded history stops a sole voter whose metadata is intact, until an operator intervenes.
///
/// Not thread-safe: owned by the controller.
final class RollbackGuard {

    /// How long a call counts as proof of a rollback. The node may have been replaced since.
    static final long PROOF_VALID_MS = 10 * 60_000;

    private static final int MAX_NODES = 1_000;

    /// The conclusion about the metadata that follows from the position of an observer.
    private enum Evidence {
        CONFIRMED,
        ROLLED_BACK,
        NONE
    }

    private record Call(Optional<TimelinePosition> position, long atMs) {}

    private final long maxWaitMs;

    /// The latest call of each node.
    private final TreeMap<Integer, Call> calls = new TreeMap<>();

    private final TreeSet<Integer> witnesses = new TreeSet<>();
    private List<Integer> voterIds = List.of();
    private boolean hasUncheckedCalls;

    /// Whether a cold start has yet to be completed.
    private boolean isStarting;

    private long waitUntilMs;

    /// The records of the skip that are not proposed yet; null until the wait has ended.
    private @Nullable ArrayDeque<MetadataRecord> skip;

    /// @param maxWaitMs how long a sole voter waits for an observer
    RollbackGuard(long maxWaitMs) {
        this.maxWaitMs = maxWaitMs;
    }

    void onElected(ControllerEvent.Elected elected) {
        voterIds = elected.voterIds();
        isStarting = elected.isColdStart();
    }

    /// Starts again, because the proposals of an earlier activation may not have been applied.
    void onActivated(long nowMs) {
        waitUntilMs = nowMs + maxWaitMs;
        skip = null;
        hasUncheckedCalls = true;
    }

    void onCall(ControllerEvent.ObserverCalled call, long nowMs) {
        voterIds = call.voterIds();
        if (calls.size() < MAX_NODES || calls.containsKey(call.nodeId())) {
            calls.put(call.nodeId(), new Call(call.position(), nowMs));
            hasUncheckedCalls = true;
        }
    }

    /// Returns whether the controller must make no change other than those of [#nextBatch].
    boolean isBlocking() {
        return isStarting || !witnesses.isEmpty();
    }

    /// Returns the observers that have proved a rollback. Once it has members, the set is final.
    SortedSet<Integer> witnesses() {
        return Collections.unmodifiableSortedSet(witnesses);
    }

    /// Checks the calls since the last check.
    ///
    /// @param applied the latest applied image of an active controller
    void checkCalls(ClusterImage applied, long nowMs) {
        if (!hasUncheckedCalls || !witnesses.isEmpty()) {
            return;
        }
        hasUncheckedCalls = false;
        var found = new TreeSet<Integer>();
        calls.forEach(
                (nodeId, call) -> {
                    if (nowMs - call.atMs() < PROOF_VALID_MS
                            && applied.brokers().broker(nodeId).isPresent()
                            && evidence(nodeId, applied) == Evidence.ROLLED_BACK) {
                        found.add(nodeId);
                    }
                });
        if (2 * found.size() > voterIds.size()) {
            witnesses.addAll(found);
        }
    }

    /// Advances a cold start, and returns the next records to propose, if any.
    ///
    /// @param applied the latest applied image of an active controller
    /// @param expired the brokers whose session has ended
    List<MetadataRecord> nextBatch(
            ClusterImage applied,
            PendingProposals pending,
            SortedSet<Integer> expired,
            long nowMs) {
        if (!witnesses.isEmpty()) {
            return List.of();
        }
        var remaining = skip;
        if (remaining == null) {
            var unconfirmed = unconfirmed(applied);
            if (isSoleVoter()
                    && nowMs < waitUntilMs
                    && unconfirmed.stream().anyMatch(broker -> mayStillCall(broker, expired))) {
                return List.of();
            }
            remaining =
                    new ArrayDeque<>(
                            EpochSkip.records(
                                    applied,
                                    unconfirmed.stream().map(BrokerState::nodeId).toList()));
            skip = remaining;
        }
        isStarting = !remaining.isEmpty() || pending.inFlightCount() > 0;
        var batch = new ArrayList<MetadataRecord>();
        while (pending.inFlightCount() == 0
                && !remaining.isEmpty()
                && batch.size() < ControllerMaintenance.MAX_RECORDS) {
            batch.add(remaining.remove());
        }
        return batch;
    }

    /// Voters need no confirmation, because they compare their logs with each other (ADR 0024).
    private List<BrokerState> unconfirmed(ClusterImage applied) {
        return applied.brokers().all().stream()
                .filter(broker -> !voterIds.contains(broker.nodeId()))
                .filter(broker -> evidence(broker.nodeId(), applied) != Evidence.CONFIRMED)
                .toList();
    }

    private boolean mayStillCall(BrokerState broker, SortedSet<Integer> expired) {
        return !broker.isFenced()
                && !expired.contains(broker.nodeId())
                && !calls.containsKey(broker.nodeId());
    }

    private boolean isSoleVoter() {
        return voterIds.size() == 1;
    }

    private Evidence evidence(int nodeId, ClusterImage applied) {
        var call = calls.get(nodeId);
        if (call == null || call.position().isEmpty()) {
            return Evidence.NONE;
        }
        var position = call.position().get();
        if (applied.position()
                .map(TimelinePosition::timelineId)
                .equals(Optional.of(position.timelineId()))) {
            // The observer may have received a change before the controller learns of it.
            return Evidence.CONFIRMED;
        }
        return switch (applied.relationTo(position)) {
            case DESCENDS -> Evidence.CONFIRMED;
            case DIVERGED ->
                    RecoveryEpoch.isRecoveredSince(position.offset(), applied.offset())
                            ? Evidence.CONFIRMED
                            : Evidence.ROLLED_BACK;
            // One of several voters may have been replaced as the leader without knowing it.
            case BEHIND -> isSoleVoter() ? Evidence.ROLLED_BACK : Evidence.NONE;
            case OTHER_FORMATION, UNKNOWN -> Evidence.NONE;
        };
    }
}
