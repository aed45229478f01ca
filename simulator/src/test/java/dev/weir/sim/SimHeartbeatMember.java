// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.MemberClientInfo;
import dev.weir.broker.service.group.core.SubscriptionUpdate;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;

/// A simulated consumer that uses the KIP-848 heartbeat protocol and reports only changes, as the
/// Java client and librdkafka do.
///
/// It sends its subscription and its owned partitions when it joins and after a failed request.
/// Otherwise it sends the owned partitions only if they differ from its last report. It adopts a
/// new member epoch at once, but applies only the latest assignment, at the application's next
/// poll.
///
/// Checks liveness (`L`): the coordinator must not keep waiting for an acknowledgement while this
/// member has nothing to report.
final class SimHeartbeatMember extends SimGroupClient {
    private static final int REQUEST_TIMEOUT_MS = 2_000;
    private static final int MAX_HEARTBEAT_INTERVAL_MS = 400;

    /// Consecutive successful heartbeats that may leave a revocation pending.
    private static final int MAX_STALLED_HEARTBEATS = 2;

    /// The connection of the one request in flight.
    private @Nullable SimGroupStream request;

    private long sentAtMs;
    private long nextHeartbeatMs;
    private String memberId = "";
    private long epoch;

    /// The last report; `null` if the next heartbeat must be a full one.
    private @Nullable SortedSet<TopicIdPartition> reported;

    /// The latest assignment, until it is applied.
    private @Nullable SortedSet<TopicIdPartition> pending;

    private SortedMap<TopicIdPartition, CommittedOffset> committing = new TreeMap<>();
    private int stalledHeartbeats;
    private boolean isClosing;

    SimHeartbeatMember(GroupSimulation simulation, Profile profile) {
        super(simulation, profile);
    }

    @Override
    void begin() {
        request = null;
        isClosing = false;
        rejoin();
    }

    private void rejoin() {
        readPositions.stopReading(readPositions.partitions());
        memberId = newMemberId();
        epoch = 0;
        reported = null;
        pending = null;
        nextHeartbeatMs = 0;
        stalledHeartbeats = 0;
        // The membership outlives a busy application, so it has its own timer.
        var id = memberId;
        engine.scheduleOn(this, 1, "heartbeat", () -> tick(id));
    }

    private void tick(String forMemberId) {
        if (!forMemberId.equals(memberId)) {
            return;
        }
        if (request != null && engine.nowMs() - sentAtMs > REQUEST_TIMEOUT_MS) {
            request.breakConnection(0, 0);
            onRequestFailed();
        }
        if (request == null && engine.nowMs() >= nextHeartbeatMs) {
            heartbeat();
        }
        engine.scheduleOn(this, 20 + engine.nextInt(40), "heartbeat", () -> tick(forMemberId));
    }

    private void heartbeat() {
        var subscription = profile.subscription();
        var changes =
                reported == null
                        ? new SubscriptionUpdate(
                                Optional.of(subscription.topics()),
                                Optional.of(subscription.pattern()),
                                Optional.of(subscription.assignor()),
                                Optional.of(subscription.rack()))
                        : new SubscriptionUpdate(
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty());
        var owned = Optional.of(readPositions.partitions()).filter(now -> !now.equals(reported));
        reported = readPositions.partitions();
        var client = new MemberClientInfo(profile.name(), "", true);
        int rebalanceMs = simulation.plan().rebalanceMs();
        send(
                call ->
                        new GroupEvent.Heartbeat(
                                call,
                                memberId,
                                epoch,
                                profile.instanceId(),
                                client,
                                changes,
                                rebalanceMs,
                                owned,
                                ALL_TOPICS));
    }

    private void send(LongFunction<GroupEvent> event) {
        var stream =
                new SimGroupStream(simulation, profile.group(), this, simulation.coordinator());
        simulation.streams().add(stream);
        request = stream;
        sentAtMs = engine.nowMs();
        stream.send(event);
    }

    @Override
    void poll() {
        readPositions.read();
        if (pending != null && request == null) {
            apply(pending);
            pending = null;
        } else if (request == null
                && !readPositions.partitions().isEmpty()
                && engine.nextInt(8) == 0) {
            commit();
        }
    }

    private void apply(SortedSet<TopicIdPartition> assignment) {
        var revoked = readPositions.partitions();
        revoked.removeAll(assignment);
        readPositions.stopReading(revoked);
        // Stands in for the OffsetFetch request that a client sends for a new partition.
        var offsets = simulation.checker().offsets(profile.group());
        for (var partition : assignment) {
            if (!readPositions.partitions().contains(partition)) {
                var committed = offsets.get(partition);
                readPositions.startReading(
                        memberId,
                        partition,
                        committed == null
                                ? OptionalLong.empty()
                                : OptionalLong.of(committed.offset()));
            }
        }
        if (!readPositions.partitions().equals(reported)) {
            nextHeartbeatMs = 0;
        }
    }

    private void commit() {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        readPositions
                .offsetsToCommit(readPositions.partitions())
                .forEach(
                        (partition, offset) ->
                                offsets.put(
                                        partition,
                                        readPositions.markedOffset(memberId, partition, offset)));
        committing = new TreeMap<>(offsets);
        var identity =
                new ClassicRequest.MemberIdentity(
                        memberId, profile.instanceId(), Math.toIntExact(epoch));
        send(call -> new GroupEvent.OffsetCommit(call, identity, offsets));
    }

    @Override
    public void onEffect(SimGroupStream from, GroupEffect effect) {
        simulation.streams().remove(from);
        if (from != request) {
            return;
        }
        request = null;
        if (isClosing) {
            exit();
            return;
        }
        switch (effect) {
            case GroupEffect.HeartbeatResponse response -> onHeartbeatResponse(response);
            case GroupEffect.OwnershipRequested _ -> {
                simulation.counters().reportsRequested++;
                onRequestFailed();
            }
            case GroupEffect.OffsetCommitResponse(_, var reason, var rejected, _) -> {
                rejected.forEach(committing::remove);
                if (reason.isEmpty()) {
                    committing.values().forEach(simulation.checker()::onCommitAcknowledged);
                }
            }
            case GroupEffect.StatusResponse(_, var rejection)
                    when rejection.equals(Optional.of(GroupError.UNKNOWN_MEMBER))
                            || rejection.equals(Optional.of(GroupError.FENCED_EPOCH)) ->
                    rejoin();
            case GroupEffect.StatusResponse _ -> {
                simulation.counters().rejectedMembers++;
                exit();
            }
            default -> throw new IllegalStateException("unexpected response: " + effect);
        }
    }

    private void onHeartbeatResponse(GroupEffect.HeartbeatResponse response) {
        simulation.counters().heartbeats++;
        epoch = response.epoch();
        nextHeartbeatMs = engine.nowMs() + engine.nextInt(MAX_HEARTBEAT_INTERVAL_MS);
        if (response.partitions().isPresent()) {
            var assignment = new TreeSet<TopicIdPartition>();
            response.partitions()
                    .get()
                    .forEach(assignedPartition -> assignment.add(assignedPartition.partition()));
            pending = assignment;
        }
        checkLiveness();
    }

    private void checkLiveness() {
        var state = simulation.checker().members(profile.group()).get(memberId);
        boolean hasNothingToReport =
                readPositions.partitions().equals(reported)
                        && (pending == null || pending.equals(reported));
        boolean isAwaited = state != null && state.epoch() == epoch && state.hasPendingRevocation();
        stalledHeartbeats = hasNothingToReport && isAwaited ? stalledHeartbeats + 1 : 0;
        if (stalledHeartbeats > MAX_STALLED_HEARTBEATS) {
            throw new InvariantViolation(
                    "L",
                    "the coordinator waits for an acknowledgement that "
                            + memberId
                            + " will not send");
        }
    }

    @Override
    public void onEnded(SimGroupStream ended, @Nullable GroupError reason) {
        if (ended == request && isClosing) {
            request = null;
            exit();
        } else if (ended == request) {
            onRequestFailed();
        }
    }

    private void onRequestFailed() {
        request = null;
        reported = null;
        stalledHeartbeats = 0;
        nextHeartbeatMs = engine.nowMs() + engine.nextInt(100);
    }

    @Override
    void close() {
        if (request != null) {
            request.breakConnection(0, 0);
        }
        readPositions.stopReading(readPositions.partitions());
        pending = null;
        isClosing = true;
        var leaving = memberId;
        memberId = "";
        boolean isStatic = !profile.instanceId().isEmpty();
        send(call -> new GroupEvent.LeaveGroup(call, leaving, isStatic));
    }

    @Override
    boolean isWaitingSince(long ms) {
        return request != null && sentAtMs < ms;
    }

    @Override
    boolean isJoined() {
        return epoch > 0;
    }

    @Override
    @Nullable SimGroupStream stream() {
        return request;
    }
}
