// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupRefusal;
import dev.weir.broker.group.core.MemberClient;
import dev.weir.broker.group.core.SubscriptionChanges;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;

/// A KIP-848 member that reports only changes, as the Java client and librdkafka do.
///
/// It sends its subscription and its owned partitions when it joins and after a failed request.
/// Otherwise it sends the owned partitions only if they differ from its last report. It adopts a
/// new member epoch at once, but applies only the latest assignment, at the application's next
/// poll.
///
/// Checks liveness (`L`): the coordinator must not keep waiting for an acknowledgement while this
/// member has nothing to report.
final class GroupHeartbeatMember extends GroupClient {
    private static final int REQUEST_TIMEOUT_MS = 2_000;
    private static final int HEARTBEAT_INTERVAL_MS_MAX = 400;

    /// Consecutive successful heartbeats that may leave a revocation pending.
    private static final int STALLED_HEARTBEATS_MAX = 2;

    /// The connection of the one request in flight.
    private @Nullable GroupStream request;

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

    GroupHeartbeatMember(GroupSimulation simulation, Profile profile) {
        super(simulation, profile);
    }

    @Override
    void begin() {
        request = null;
        isClosing = false;
        rejoin();
    }

    private void rejoin() {
        readings.end(readings.partitions());
        memberId = newMemberId();
        epoch = 0;
        reported = null;
        pending = null;
        nextHeartbeatMs = 0;
        stalledHeartbeats = 0;
        // The membership outlives a busy application, so it has its own timer.
        var id = memberId;
        engine.on(this, 1, "heartbeat", () -> tick(id));
    }

    private void tick(String ofMember) {
        if (!ofMember.equals(memberId)) {
            return;
        }
        if (request != null && engine.nowMs() - sentAtMs > REQUEST_TIMEOUT_MS) {
            request.cut(0, 0);
            failed();
        }
        if (request == null && engine.nowMs() >= nextHeartbeatMs) {
            heartbeat();
        }
        engine.on(this, 20 + engine.below(40), "heartbeat", () -> tick(ofMember));
    }

    private void heartbeat() {
        var wanted = profile.subscription();
        var changes =
                reported == null
                        ? new SubscriptionChanges(
                                Optional.of(wanted.topics()),
                                Optional.of(wanted.pattern()),
                                Optional.of(wanted.assignor()),
                                Optional.of(wanted.rack()))
                        : new SubscriptionChanges(
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty());
        var owned = Optional.of(readings.partitions()).filter(now -> !now.equals(reported));
        reported = readings.partitions();
        var client = new MemberClient(profile.name(), "", true);
        int rebalanceMs = simulation.plan().rebalanceMs();
        send(
                call ->
                        new GroupEvent.Beat(
                                call,
                                memberId,
                                epoch,
                                profile.instanceId(),
                                client,
                                changes,
                                rebalanceMs,
                                owned));
    }

    private void send(LongFunction<GroupEvent> event) {
        var stream = new GroupStream(simulation, profile.group(), this, simulation.coordinator());
        simulation.streams().add(stream);
        request = stream;
        sentAtMs = engine.nowMs();
        stream.send(event);
    }

    @Override
    void poll() {
        readings.read();
        if (pending != null && request == null) {
            apply(pending);
            pending = null;
        } else if (request == null && !readings.partitions().isEmpty() && engine.below(8) == 0) {
            commit();
        }
    }

    private void apply(SortedSet<TopicIdPartition> assignment) {
        var revoked = readings.partitions();
        revoked.removeAll(assignment);
        readings.end(revoked);
        // Stands for the OffsetFetch with which a client starts on a partition.
        var offsets = simulation.checker().offsets(profile.group());
        for (var partition : assignment) {
            if (!readings.partitions().contains(partition)) {
                var committed = offsets.get(partition);
                readings.begin(
                        memberId,
                        partition,
                        committed == null
                                ? OptionalLong.empty()
                                : OptionalLong.of(committed.offset()));
            }
        }
        if (!readings.partitions().equals(reported)) {
            nextHeartbeatMs = 0;
        }
    }

    private void commit() {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        readings.positions(readings.partitions())
                .forEach(
                        (partition, offset) ->
                                offsets.put(
                                        partition, readings.marked(memberId, partition, offset)));
        committing = new TreeMap<>(offsets);
        var who = new ClassicEvent.Who(memberId, profile.instanceId(), Math.toIntExact(epoch));
        send(call -> new GroupEvent.Progressed(call, who, offsets));
    }

    @Override
    public void onEffect(GroupStream from, GroupEffect effect) {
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
            case GroupEffect.BeatAnswered answer -> answered(answer);
            case GroupEffect.OwnershipRequested _ -> {
                simulation.tally().reportsRequested++;
                failed();
            }
            case GroupEffect.ProgressTaken(_, var why, var refused) -> {
                refused.forEach(committing::remove);
                if (why.isEmpty()) {
                    committing.values().forEach(simulation.checker()::acknowledged);
                }
            }
            case GroupEffect.CallAnswered(_, var refusal)
                    when refusal.equals(Optional.of(GroupRefusal.UNKNOWN_MEMBER))
                            || refusal.equals(Optional.of(GroupRefusal.FENCED_EPOCH)) ->
                    rejoin();
            case GroupEffect.CallAnswered _ -> {
                simulation.tally().turnedAway++;
                exit();
            }
            default -> throw new IllegalStateException("unexpected response: " + effect);
        }
    }

    private void answered(GroupEffect.BeatAnswered answer) {
        simulation.tally().heartbeats++;
        epoch = answer.epoch();
        nextHeartbeatMs = engine.nowMs() + engine.below(HEARTBEAT_INTERVAL_MS_MAX);
        if (answer.partitions().isPresent()) {
            var assignment = new TreeSet<TopicIdPartition>();
            answer.partitions().get().forEach(given -> assignment.add(given.partition()));
            pending = assignment;
        }
        checkLiveness();
    }

    private void checkLiveness() {
        var state = simulation.checker().members(profile.group()).get(memberId);
        boolean hasNothingToReport =
                readings.partitions().equals(reported)
                        && (pending == null || pending.equals(reported));
        boolean isAwaited = state != null && state.epoch() == epoch && state.isLettingGo();
        stalledHeartbeats = hasNothingToReport && isAwaited ? stalledHeartbeats + 1 : 0;
        if (stalledHeartbeats > STALLED_HEARTBEATS_MAX) {
            throw new Violation(
                    "L",
                    "the coordinator waits for an acknowledgement that "
                            + memberId
                            + " will not send");
        }
    }

    @Override
    public void onEnded(GroupStream ended, @Nullable GroupRefusal why) {
        if (ended == request && isClosing) {
            request = null;
            exit();
        } else if (ended == request) {
            failed();
        }
    }

    private void failed() {
        request = null;
        reported = null;
        stalledHeartbeats = 0;
        nextHeartbeatMs = engine.nowMs() + engine.below(100);
    }

    @Override
    void close() {
        if (request != null) {
            request.cut(0, 0);
        }
        readings.end(readings.partitions());
        pending = null;
        isClosing = true;
        var leaving = memberId;
        memberId = "";
        boolean isStatic = !profile.instanceId().isEmpty();
        send(call -> new GroupEvent.Parted(call, leaving, isStatic));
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
    @Nullable GroupStream stream() {
        return request;
    }
}
