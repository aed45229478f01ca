// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupRefusal;
import dev.weir.client.core.CommitOutcome;
import dev.weir.client.core.GroupAssignment;
import dev.weir.client.core.GroupMember;
import dev.weir.client.core.GroupPartition;
import dev.weir.client.core.MemberEffect;
import dev.weir.client.core.MembershipEnd;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// A process with the real [GroupMember]: does around it what `Membership` does, and reads as a
/// program on `Consumer` does. Membership goes on while the program is busy.
final class GroupConsumer extends GroupClient {

    private static final RuntimeException CAUSE = new IllegalStateException("not the member's");

    private @Nullable GroupMember<Long> core;
    private @Nullable GroupStream stream;
    private long streamId;

    /// Of the newest assignment.
    private String memberId = "";

    private boolean isChanged;
    private long tickAtMs;

    /// What the program committed, and when.
    private record Commit(long atMs, SortedMap<TopicIdPartition, Readings.Place> places) {}

    private final Map<Long, Commit> unanswered = new TreeMap<>();

    private long lastCommit;

    /// The commit after which the process goes; negative: it stays.
    private long lastWill = -1;

    /// The request that is on its way.
    private Map<GroupPartition, CommittedOffset> sent = Map.of();

    GroupConsumer(GroupSimulation simulation, Profile profile) {
        super(simulation, profile);
    }

    @Override
    void begin() {
        memberId = "";
        isChanged = false;
        tickAtMs = Long.MAX_VALUE;
        unanswered.clear();
        lastWill = -1;
        sent = Map.of();
        stream = null;
        core =
                new GroupMember<>(
                        simulation.plan().commitMs() * 1_000_000L,
                        engine.random.nextLong(),
                        nowNs());
        step(core.onTick(nowNs()));
    }

    @Override
    @Nullable GroupStream stream() {
        return stream;
    }

    @Override
    void poll() {
        var member = member();
        if (lastWill >= 0) {
            return;
        }
        if (isChanged) {
            obey(member);
        }
        if (member.refusal() != null) {
            simulation.tally().turnedAway++;
            exit();
            return;
        }
        readings.read();
        if (engine.below(60) == 0) {
            readings.goBack();
        }
        if (engine.below(3) == 0) {
            commit(readings.partitions());
        }
    }

    private GroupMember<Long> member() {
        if (core == null) {
            throw new IllegalStateException(profile.name() + " has not begun");
        }
        return core;
    }

    private void obey(GroupMember<Long> member) {
        isChanged = member.refusal() != null;
        var change = member.take();
        readings.end(change.lost().stream().map(GroupConsumer::id).toList());
        if (!change.revoked().isEmpty()) {
            simulation.tally().revocations++;
            var revoked = change.revoked().stream().map(GroupConsumer::id).toList();
            commit(revoked);
            readings.end(revoked);
            step(member.released(nowNs()));
        }
        change.added()
                .forEach((partition, start) -> readings.begin(memberId, id(partition), start));
    }

    private void commit(Collection<TopicIdPartition> partitions) {
        var offsets = new LinkedHashMap<GroupPartition, Long>();
        readings.positions(partitions)
                .forEach((partition, offset) -> offsets.put(named(partition), offset));
        unanswered.put(++lastCommit, new Commit(engine.nowMs(), readings.places(partitions)));
        step(member().commit(offsets, lastCommit, nowNs()));
    }

    /// Commits, waits for the answer, and goes.
    @Override
    void close() {
        if (lastWill < 0) {
            lastWill = lastCommit + 1;
            var partitions = readings.partitions();
            commit(partitions);
            readings.end(partitions);
        }
    }

    @Override
    boolean isWaitingSince(long ms) {
        return unanswered.values().stream().anyMatch(commit -> commit.atMs() < ms);
    }

    private void step(List<MemberEffect<Long>> effects) {
        var answered = new ArrayList<Long>();
        effects.forEach(effect -> perform(effect, answered));
        tickLater();
        answered.forEach(this::answered);
    }

    private void tickLater() {
        long nowNs = nowNs();
        long atMs = engine.nowMs() + Math.ceilDiv(member().tickAtNs(nowNs) - nowNs, 1_000_000L);
        if (atMs < tickAtMs) {
            tickAtMs = atMs;
            engine.on(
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

    private void perform(MemberEffect<Long> effect, List<Long> answered) {
        switch (effect) {
            case MemberEffect.OpenStream<?>(long id, String asMember) -> {
                giveUp();
                streamId = id;
                stream = join(asMember);
            }
            case MemberEffect.GiveUpStream<?>() -> giveUp();
            case MemberEffect.AskNode<?>(long id) ->
                    engine.on(
                            this,
                            1,
                            "node asked",
                            () -> step(member().onNodeAsked(id, true, nowNs())));
            case MemberEffect.Acknowledge<?>(long epoch) ->
                    send(number -> new GroupEvent.Acknowledged(number, epoch));
            case MemberEffect.Commit<?> commit -> send(commit);
            case MemberEffect.Leave<?>() -> send(GroupEvent.Left::new);
            case MemberEffect.Changed<?>() -> {
                isChanged = true;
                hurry();
            }
            case MemberEffect.Committed<Long>(var commit) -> {
                var places = unanswered.get(commit).places();
                places.forEach(
                        (partition, place) ->
                                simulation.checker().stored(profile.group(), partition, place));
                answered.add(commit);
            }
            case MemberEffect.NotCommitted<Long>(var commit, _) -> answered.add(commit);
        }
    }

    private void giveUp() {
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

    private void send(MemberEffect.Commit<?> commit) {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        sent = new HashMap<>();
        commit.offsets()
                .forEach(
                        (partition, offset) -> {
                            var marked = readings.marked(memberId, id(partition), offset);
                            sent.put(partition, marked);
                            offsets.put(id(partition), marked);
                        });
        send(
                number ->
                        new GroupEvent.Committed(
                                number, commit.requestId(), commit.epoch(), offsets));
    }

    private void answered(long commit) {
        unanswered.remove(commit);
        if (commit == lastWill) {
            boolean isForGood = profile.instanceId().isEmpty();
            step(member().leave(isForGood));
            exit();
        }
    }

    @Override
    public void onEffect(GroupStream from, GroupEffect effect) {
        if (from != stream) {
            return;
        }
        switch (effect) {
            case GroupEffect.Assigned assigned -> {
                memberId = assigned.memberId();
                var partitions = new LinkedHashMap<GroupPartition, OptionalLong>();
                for (var given : assigned.partitions()) {
                    partitions.put(named(given.partition()), given.committedOffset());
                }
                step(
                        member().onAssignment(
                                        streamId,
                                        new GroupAssignment(
                                                assigned.memberId(),
                                                assigned.epoch(),
                                                partitions,
                                                Set.of()),
                                        nowNs()));
            }
            case GroupEffect.CommitAnswered answer -> onAnswer(answer);
            case GroupEffect.StreamEnded _, GroupEffect.Departed _, GroupEffect.Answer _ ->
                    throw new IllegalStateException("not for a member: " + effect);
        }
    }

    private void onAnswer(GroupEffect.CommitAnswered answer) {
        var refused = new HashSet<GroupPartition>();
        sent.forEach(
                (partition, offset) -> {
                    if (answer.refused().contains(id(partition))) {
                        refused.add(partition);
                        simulation.checker().refused(offset);
                    } else {
                        simulation.checker().acknowledged(offset);
                    }
                });
        var outcome =
                refused.isEmpty()
                        ? new CommitOutcome.Stored()
                        : new CommitOutcome.Refused(refused, CAUSE);
        step(member().onCommitAnswer(streamId, answer.requestId(), outcome, nowNs()));
    }

    @Override
    public void onEnded(GroupStream ended, @Nullable GroupRefusal why) {
        if (ended == stream) {
            stream = null;
            step(member().onStreamEnded(streamId, end(why), nowNs()));
            boolean isTurnedAway = member().refusal() != null;
            if (why == GroupRefusal.INSTANCE_ID_IN_USE && isTurnedAway && isTakenByItself()) {
                throw new Violation("L", profile.name() + " is turned away for its own sake");
            }
        }
    }

    /// As the statuses say it of which the wire is made.
    private static MembershipEnd end(@Nullable GroupRefusal why) {
        return switch (why) {
            case null -> new MembershipEnd.Broken(0);
            case REBALANCE_TIMED_OUT, MEMBER_MOVED -> new MembershipEnd.Broken(0);
            case UNKNOWN_MEMBER, FENCED_EPOCH -> new MembershipEnd.Removed(CAUSE);
            case INSTANCE_ID_IN_USE -> new MembershipEnd.Taken(CAUSE);
            case GROUP_FULL, COORDINATOR_FULL, GROUP_NOT_EMPTY, OTHER_KIND, UNKNOWN_GROUP ->
                    new MembershipEnd.Refused(CAUSE);
        };
    }

    private long nowNs() {
        return engine.nowMs() * 1_000_000;
    }

    /// Topics are told apart by id; what they are called does not matter here.
    private static GroupPartition named(TopicIdPartition partition) {
        return new GroupPartition("", partition.topicId().toString(), partition.partition());
    }

    private static TopicIdPartition id(GroupPartition partition) {
        return new TopicIdPartition(
                java.util.UUID.fromString(partition.topicId()), partition.partition());
    }
}
