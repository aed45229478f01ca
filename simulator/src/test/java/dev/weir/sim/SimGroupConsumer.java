// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.client.internal.core.CommitOutcome;
import dev.weir.client.internal.core.GroupMemberCore;
import dev.weir.client.internal.core.GroupMemberEffect;
import dev.weir.client.internal.core.GroupTopicPartition;
import dev.weir.client.internal.core.MemberAssignment;
import dev.weir.client.internal.core.MembershipEndReason;
import dev.weir.client.internal.core.OffsetAndEpoch;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// A simulated consumer that runs the real [GroupMemberCore]. It stands in for `MembershipManager`
/// and for an application that uses `Consumer`. The membership protocol continues while the
/// application is busy.
final class SimGroupConsumer extends SimGroupClient {

    private static final RuntimeException CAUSE = new IllegalStateException("simulated rejection");

    private @Nullable GroupMemberCore<Long> core;
    private @Nullable SimGroupStream stream;
    private long streamId;

    /// The member ID in the latest assignment.
    private String memberId = "";

    private boolean isChanged;
    private long tickAtMs;

    /// A commit that the application has requested, with its virtual time.
    private record Commit(
            long atMs,
            SortedMap<TopicIdPartition, SimConsumerPositions.Position> positionsAtCommit) {}

    private final Map<Long, Commit> pendingCommits = new TreeMap<>();

    private long lastCommit;

    /// The commit after which the process exits, or -1 if it is not closing.
    private long finalCommit = -1;

    /// The offsets of the commit request in flight.
    private Map<GroupTopicPartition, CommittedOffset> sent = Map.of();

    SimGroupConsumer(GroupSimulation simulation, Profile profile) {
        super(simulation, profile);
    }

    @Override
    void begin() {
        memberId = "";
        isChanged = false;
        tickAtMs = Long.MAX_VALUE;
        pendingCommits.clear();
        finalCommit = -1;
        sent = Map.of();
        stream = null;
        core =
                new GroupMemberCore<>(
                        simulation.plan().commitMs() * 1_000_000L,
                        engine.random.nextLong(),
                        nowNs());
        step(core.onTick(nowNs()));
    }

    @Override
    @Nullable SimGroupStream stream() {
        return stream;
    }

    @Override
    void poll() {
        var member = member();
        if (finalCommit >= 0) {
            return;
        }
        if (isChanged) {
            applyAssignmentChange(member);
        }
        if (member.rejection() != null) {
            simulation.counters().rejectedMembers++;
            exit();
            return;
        }
        readPositions.read();
        if (engine.nextInt(60) == 0) {
            readPositions.seekBack();
        }
        if (engine.nextInt(3) == 0) {
            commit(readPositions.partitions());
        }
    }

    private GroupMemberCore<Long> member() {
        if (core == null) {
            throw new IllegalStateException(profile.name() + " has not started");
        }
        return core;
    }

    private void applyAssignmentChange(GroupMemberCore<Long> member) {
        isChanged = member.rejection() != null;
        var change = member.pollChange();
        readPositions.stopReading(
                change.lost().stream().map(SimGroupConsumer::toTopicPartition).toList());
        if (!change.revoked().isEmpty()) {
            simulation.counters().revocations++;
            var revoked =
                    change.revoked().stream().map(SimGroupConsumer::toTopicPartition).toList();
            commit(revoked);
            readPositions.stopReading(revoked);
            step(member.onPartitionsReleased(nowNs()));
        }
        change.added()
                .forEach(
                        (partition, start) ->
                                readPositions.startReading(
                                        memberId,
                                        toTopicPartition(partition),
                                        start.isPresent()
                                                ? OptionalLong.of(start.get().offset())
                                                : OptionalLong.empty()));
    }

    private void commit(Collection<TopicIdPartition> partitions) {
        var offsets = new LinkedHashMap<GroupTopicPartition, OffsetAndEpoch>();
        readPositions
                .offsetsToCommit(partitions)
                .forEach(
                        (partition, offset) ->
                                offsets.put(
                                        toGroupPartition(partition), OffsetAndEpoch.of(offset)));
        pendingCommits.put(
                ++lastCommit, new Commit(engine.nowMs(), readPositions.snapshot(partitions)));
        step(member().commit(offsets, lastCommit, nowNs()));
    }

    /// Commits, and exits once the commit has completed.
    @Override
    void close() {
        if (finalCommit < 0) {
            finalCommit = lastCommit + 1;
            var partitions = readPositions.partitions();
            commit(partitions);
            readPositions.stopReading(partitions);
        }
    }

    @Override
    boolean isWaitingSince(long ms) {
        return pendingCommits.values().stream().anyMatch(commit -> commit.atMs() < ms);
    }

    private void step(List<GroupMemberEffect<Long>> effects) {
        var completed = new ArrayList<Long>();
        effects.forEach(effect -> perform(effect, completed));
        tickLater();
        completed.forEach(this::onCommitCompleted);
    }

    private void tickLater() {
        long nowNs = nowNs();
        long atMs = engine.nowMs() + Math.ceilDiv(member().tickAtNs(nowNs) - nowNs, 1_000_000L);
        if (atMs < tickAtMs) {
            tickAtMs = atMs;
            engine.scheduleOn(
                    this,
                    Math.max(0, atMs - engine.nowMs()),
                    "member tick",
                    () -> {
                        if (tickAtMs == atMs) {
                            tickAtMs = Long.MAX_VALUE;
                            step(member().onTick(nowNs()));
                        }
                    });
        }
    }

    private void perform(GroupMemberEffect<Long> effect, List<Long> completed) {
        switch (effect) {
            case GroupMemberEffect.OpenStream<?>(long id, String asMember) -> {
                closeStream();
                streamId = id;
                stream = join(asMember);
            }
            case GroupMemberEffect.AbandonStream<?>() -> closeStream();
            case GroupMemberEffect.ProbeNode<?>(long id) ->
                    engine.scheduleOn(
                            this,
                            1,
                            "node probe",
                            () -> step(member().onProbeResult(id, true, nowNs())));
            case GroupMemberEffect.Acknowledge<?>(long epoch) ->
                    send(number -> new GroupEvent.Acknowledged(number, epoch));
            case GroupMemberEffect.Commit<?> commit -> send(commit);
            case GroupMemberEffect.Leave<?>() -> send(GroupEvent.Left::new);
            case GroupMemberEffect.AssignmentChanged<?>() -> {
                isChanged = true;
                wakeUp();
            }
            case GroupMemberEffect.CommitSucceeded<Long>(var commit) -> {
                var positionsAtCommit = pendingCommits.get(commit).positionsAtCommit();
                positionsAtCommit.forEach(
                        (partition, position) ->
                                simulation
                                        .checker()
                                        .onCommitConfirmed(profile.group(), partition, position));
                completed.add(commit);
            }
            case GroupMemberEffect.CommitFailed<Long>(var commit, _) -> completed.add(commit);
        }
    }

    private void closeStream() {
        if (stream != null) {
            stream.close();
            stream = null;
        }
    }

    private void send(java.util.function.LongFunction<GroupEvent> event) {
        if (stream != null) {
            stream.send(event);
        }
    }

    private void send(GroupMemberEffect.Commit<?> commit) {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        sent = new HashMap<>();
        commit.offsets()
                .forEach(
                        (partition, offset) -> {
                            var marked =
                                    readPositions.markedOffset(
                                            memberId, toTopicPartition(partition), offset.offset());
                            sent.put(partition, marked);
                            offsets.put(toTopicPartition(partition), marked);
                        });
        send(
                number ->
                        new GroupEvent.Committed(
                                number, commit.requestId(), commit.epoch(), offsets));
    }

    private void onCommitCompleted(long commit) {
        pendingCommits.remove(commit);
        if (commit == finalCommit) {
            boolean isPermanent = profile.instanceId().isEmpty();
            step(member().leave(isPermanent));
            exit();
        }
    }

    @Override
    public void onEffect(SimGroupStream from, GroupEffect effect) {
        if (from != stream) {
            return;
        }
        switch (effect) {
            case GroupEffect.Assigned assigned -> {
                memberId = assigned.memberId();
                var partitions = new LinkedHashMap<GroupTopicPartition, Optional<OffsetAndEpoch>>();
                for (var assignedPartition : assigned.partitions()) {
                    partitions.put(
                            toGroupPartition(assignedPartition.partition()),
                            assignedPartition.committedOffset().stream()
                                    .mapToObj(OffsetAndEpoch::of)
                                    .findAny());
                }
                step(
                        member().onAssignment(
                                        streamId,
                                        new MemberAssignment(
                                                assigned.memberId(),
                                                assigned.epoch(),
                                                partitions,
                                                Set.of()),
                                        nowNs()));
            }
            case GroupEffect.StreamCommitResponse response -> onCommitResponse(response);
            case GroupEffect.StreamEnded _,
                    GroupEffect.MemberLeft _,
                    GroupEffect.Response _,
                    GroupEffect.SendMessage _,
                    GroupEffect.RunShareTask _ ->
                    throw new IllegalStateException("unexpected effect for a member: " + effect);
        }
    }

    private void onCommitResponse(GroupEffect.StreamCommitResponse response) {
        var rejected = new HashSet<GroupTopicPartition>();
        sent.forEach(
                (partition, offset) -> {
                    if (response.rejected().contains(toTopicPartition(partition))) {
                        rejected.add(partition);
                        simulation.checker().onCommitRejected(offset);
                    } else {
                        simulation.checker().onCommitAcknowledged(offset);
                    }
                });
        var outcome =
                rejected.isEmpty()
                        ? new CommitOutcome.Stored()
                        : new CommitOutcome.Rejected(rejected, CAUSE);
        step(member().onCommitResponse(streamId, response.requestId(), outcome, nowNs()));
    }

    @Override
    public void onEnded(SimGroupStream ended, @Nullable GroupError reason) {
        if (ended == stream) {
            stream = null;
            step(member().onStreamEnded(streamId, toMembershipEnd(reason), nowNs()));
            boolean isRejected = member().rejection() != null;
            if (reason == GroupError.INSTANCE_ID_IN_USE && isRejected && ownsInstanceId()) {
                throw new InvariantViolation(
                        "L",
                        profile.name()
                                + " was rejected because its instance ID is in use by its own"
                                + " process");
            }
        }
    }

    /// Maps an error as the client would map the corresponding gRPC status.
    private static MembershipEndReason toMembershipEnd(@Nullable GroupError reason) {
        return switch (reason) {
            case null -> new MembershipEndReason.Disconnected(0);
            case REBALANCE_TIMED_OUT, MEMBER_MOVED, DISK_RESERVE_LOW, TRANSACTIONS_RECOVERING ->
                    new MembershipEndReason.Disconnected(0);
            case UNKNOWN_MEMBER, FENCED_EPOCH -> new MembershipEndReason.Removed(CAUSE);
            case INSTANCE_ID_IN_USE -> new MembershipEndReason.InstanceIdInUse(CAUSE);
            case GROUP_FULL,
                    COORDINATOR_FULL,
                    GROUP_NOT_EMPTY,
                    WRONG_GROUP_TYPE,
                    UNKNOWN_PARTITION,
                    GROUP_TYPE_MISMATCH,
                    UNKNOWN_GROUP,
                    NOT_OWNER,
                    POSITION_CHANGED,
                    OFFSETS_PENDING ->
                    new MembershipEndReason.Rejected(CAUSE);
        };
    }

    private long nowNs() {
        return engine.nowMs() * 1_000_000;
    }

    /// Converts a partition without its topic name, because topics are identified by ID here.
    private static GroupTopicPartition toGroupPartition(TopicIdPartition partition) {
        return new GroupTopicPartition("", partition.topicId().toString(), partition.partition());
    }

    private static TopicIdPartition toTopicPartition(GroupTopicPartition partition) {
        return new TopicIdPartition(
                java.util.UUID.fromString(partition.topicId()), partition.partition());
    }
}
