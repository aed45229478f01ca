// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/// Members to whom the cluster assigns: who they are and who reads what (the model of KIP-848).
///
/// ```
///   members, topics ─▶ target ─▶ each member is told what it may read: what it has of its target,
///                                and what nobody has
///                 acknowledged ─▶ what it was told to let go of is free ─▶ told to the next
/// ```
///
/// Members whose target does not change hear nothing. A partition changes hands only when its old
/// reader has said that it stopped, left, or was removed. A member has a stream, or asks again and
/// again ([Beats]).
///
/// **Invariant:** a partition has one owner at a time, and commits of an earlier possession are
/// refused: [GroupContents], [Grant].
///
/// **Ownership:** not thread-safe; its [Group] drives it.
final class ConsumerGroup {

    private final String name;
    private final GroupSettings settings;
    private final GroupContents contents;
    private final Presences presences = new Presences();
    private final Reconciliation reconciliation;
    private final FirstSights sights;
    private final Beats beats;

    ConsumerGroup(
            String name,
            GroupSettings settings,
            Supplier<GroupConfig> config,
            GroupContents contents) {
        this.name = name;
        this.settings = settings;
        this.contents = contents;
        this.reconciliation = new Reconciliation(name, config, contents);
        this.sights = new FirstSights(name, contents);
        this.beats = new Beats(name, config, contents, presences, reconciliation);
    }

    /// Begins to coordinate after a replay: everybody has the time of a session to come back.
    void begin(GroupTime time) {
        contents.index();
        if (!contents.members().isEmpty()) {
            // The log may end between a member and what it saw.
            sights.due();
        }
        for (var member : contents.members()) {
            if (member.client().isBeating()) {
                beats.expect(member, time.nowMs());
            } else {
                presences.of(member.memberId()).away(time.nowMs() + settings.sessionMs());
            }
        }
    }

    /// Nodes came or went. What a node was for somebody has ended with its process: nobody else
    /// knows that member's id, so that it cannot come back.
    ///
    /// @param processes of the nodes that are there
    void nodesChanged(Set<UUID> processes, GroupTime time) {
        for (var member : contents.members()) {
            var isOver = member.client().process().filter(own -> !processes.contains(own));
            var presence = presences.of(member.memberId());
            if (isOver.isPresent() && !member.isStatic() && !presence.isHere()) {
                presence.away(time.nowMs());
            }
        }
    }

    /// Reacts to an event. [#settle] has to follow, once for any number of them.
    void on(GroupEvent.OfConsumers event, GroupTime time, GroupTurn turn) {
        switch (event) {
            case GroupEvent.Joined joined -> join(joined, turn);
            case GroupEvent.Acknowledged(long stream, long epoch) ->
                    member(stream).ifPresent(member -> letGo(member, epoch, turn));
            case GroupEvent.Committed committed ->
                    member(committed.stream()).ifPresent(member -> commit(member, committed, turn));
            case GroupEvent.Left(long stream) ->
                    member(stream)
                            .ifPresent(
                                    member -> {
                                        remove(member.memberId(), turn);
                                        turn.say(new GroupEffect.Departed(stream));
                                    });
            case GroupEvent.Disconnected(long stream) ->
                    member(stream)
                            .ifPresent(
                                    member ->
                                            presences.disconnect(
                                                    stream, time.nowMs() + patienceMs(member)));
            case GroupEvent.Beat beat -> {
                if (beat.epoch() == 0
                        || checkInstance(beat.call(), beat.memberId(), beat.instanceId(), turn)) {
                    beat(beat, turn);
                }
            }
            case GroupEvent.Parted parted -> {
                if (checkInstance(parted.call(), parted.memberId(), parted.instanceId(), turn)) {
                    part(parted, time, turn);
                }
            }
        }
    }

    /// Rejects a request with an instance id that is unknown or belongs to another member
    /// (KIP-345).
    ///
    /// @return whether the request can proceed
    private boolean checkInstance(long call, String memberId, String instanceId, GroupTurn turn) {
        if (instanceId.isEmpty()
                || contents.member(memberId)
                        .filter(member -> member.instanceId().equals(instanceId))
                        .isPresent()) {
            return true;
        }
        boolean isTaken =
                contents.members().stream()
                        .anyMatch(member -> member.instanceId().equals(instanceId));
        var refusal = isTaken ? GroupRefusal.MEMBER_MOVED : GroupRefusal.UNKNOWN_MEMBER;
        turn.say(new GroupEffect.CallAnswered(call, Optional.of(refusal)));
        return false;
    }

    private void part(GroupEvent.Parted parted, GroupTime time, GroupTurn turn) {
        var member = contents.member(parted.memberId());
        if (member.isEmpty()) {
            turn.say(
                    new GroupEffect.CallAnswered(
                            parted.call(), Optional.of(GroupRefusal.UNKNOWN_MEMBER)));
            return;
        }
        if (parted.isComingBack() && member.get().isStatic()) {
            beats.suspend(member.get(), time.nowMs(), turn);
        } else {
            remove(parted.memberId(), turn);
        }
        turn.say(new GroupEffect.CallAnswered(parted.call(), Optional.empty()));
    }

    /// The member that a stream belongs to.
    Optional<MemberState> member(long stream) {
        return presences.memberOf(stream).flatMap(contents::member);
    }

    private long patienceMs(MemberState member) {
        return member.isStatic() ? settings.sessionMs() : settings.reconnectMs();
    }

    private void join(GroupEvent.Joined joined, GroupTurn turn) {
        var bound = member(joined.stream());
        if (bound.isPresent()) {
            resubscribe(bound.get(), joined.subscription(), turn);
        } else if (joined.memberId().isEmpty()) {
            var newcomer =
                    new MemberState(
                            joined.newMemberId(),
                            joined.instanceId(),
                            joined.client(),
                            joined.subscription(),
                            joined.rebalanceTimeoutMs(),
                            0,
                            new TreeMap<>());
            enter(newcomer, turn)
                    .ifPresentOrElse(
                            why -> turn.say(new GroupEffect.StreamEnded(joined.stream(), why)),
                            () -> presences.connect(newcomer.memberId(), joined.stream()));
        } else {
            resume(joined, turn);
        }
    }

    private void resume(GroupEvent.Joined joined, GroupTurn turn) {
        var known = contents.member(joined.memberId());
        if (known.isEmpty()) {
            turn.say(new GroupEffect.StreamEnded(joined.stream(), GroupRefusal.UNKNOWN_MEMBER));
            return;
        }
        var presence = presences.of(joined.memberId());
        if (presence.isConnected()) {
            turn.say(new GroupEffect.StreamEnded(presence.stream(), GroupRefusal.MEMBER_MOVED));
        }
        presences.connect(joined.memberId(), joined.stream());
        // Written down although it is nothing new: a coordinator that was replaced and does not
        // know
        // it can commit nothing, and so never tells a member what it has let go of since.
        turn.write(new GroupRecord.MemberSaved(name, known.get()), contents);
        reconciliation.due();
        resubscribe(known.get(), joined.subscription(), turn);
    }

    private void resubscribe(MemberState member, GroupSubscription wanted, GroupTurn turn) {
        if (!member.subscription().equals(wanted)) {
            turn.write(new GroupRecord.MemberSaved(name, member.wanting(wanted)), contents);
            sights.due();
            reconciliation.retarget();
        }
    }

    /// A new member, or another process in a static one's place.
    ///
    /// @return why it cannot come in; empty if it is a member now
    private Optional<GroupRefusal> enter(MemberState newcomer, GroupTurn turn) {
        var predecessor =
                newcomer.isStatic()
                        ? contents.members().stream()
                                .filter(member -> member.instanceId().equals(newcomer.instanceId()))
                                .findFirst()
                        : Optional.<MemberState>empty();
        if (predecessor.isPresent() && presences.of(predecessor.get().memberId()).isHere()) {
            return Optional.of(GroupRefusal.INSTANCE_ID_IN_USE);
        }
        if (predecessor.isEmpty() && contents.members().size() >= settings.membersMax()) {
            return Optional.of(GroupRefusal.GROUP_FULL);
        }
        var grants = new TreeMap<TopicIdPartition, Grant>();
        predecessor.ifPresent(
                before -> {
                    before.assigned().forEach(partition -> grants.put(partition, Grant.at(1)));
                    presences.remove(before.memberId());
                    turn.write(new GroupRecord.MemberRemoved(name, before.memberId()), contents);
                });
        turn.write(new GroupRecord.MemberSaved(name, newcomer.with(0, grants)), contents);
        sights.due();
        reconciliation.retarget();
        return Optional.empty();
    }

    private void beat(GroupEvent.Beat beat, GroupTurn turn) {
        var known = contents.member(beat.memberId());
        var active = known.filter(member -> !member.client().isSuspended());
        var refusal =
                beat.epoch() > active.map(MemberState::epoch).orElse(0L)
                        ? Optional.of(
                                active.isPresent()
                                        ? GroupRefusal.FENCED_EPOCH
                                        : GroupRefusal.UNKNOWN_MEMBER)
                        : known.isEmpty()
                                ? enter(Beats.newcomer(beat), turn)
                                : Optional.<GroupRefusal>empty();
        if (refusal.isPresent()) {
            turn.say(new GroupEffect.CallAnswered(beat.call(), refusal));
            return;
        }
        known.ifPresent(
                member -> {
                    resubscribe(member, beat.changes().on(member.subscription()), turn);
                    var now = contents.member(beat.memberId()).orElseThrow();
                    if (beat.epoch() == 0) {
                        beats.beginAnew(now, turn);
                    } else {
                        beats.acknowledge(beat, now, turn);
                    }
                });
        beats.heard(beat, turn);
    }

    /// What an acknowledged epoch took away is free.
    private void letGo(MemberState member, long epoch, GroupTurn turn) {
        var kept = new TreeMap<>(member.grants());
        kept.values().removeIf(grant -> !grant.isAssigned() && grant.untilEpoch() <= epoch);
        if (kept.size() < member.grants().size()) {
            presences.of(member.memberId()).owesNothing();
            var free = member.with(member.epoch(), kept);
            turn.write(new GroupRecord.MemberSaved(name, free), contents);
            reconciliation.due();
        }
    }

    private void remove(String memberId, GroupTurn turn) {
        presences.remove(memberId);
        turn.write(new GroupRecord.MemberRemoved(name, memberId), contents);
        reconciliation.retarget();
    }

    /// Somebody who looks after the group says who is gone for good.
    ///
    /// @return whether there was such a member
    boolean dismiss(ClassicEvent.Who who, GroupTurn turn) {
        var gone =
                contents.members().stream()
                        .filter(
                                member ->
                                        who.memberId().isEmpty()
                                                ? member.isStatic()
                                                        && member.instanceId()
                                                                .equals(who.instanceId())
                                                : member.memberId().equals(who.memberId()))
                        .findFirst();
        gone.ifPresent(
                member -> {
                    var presence = presences.of(member.memberId());
                    if (presence.isConnected()) {
                        var why = GroupRefusal.UNKNOWN_MEMBER;
                        turn.say(new GroupEffect.StreamEnded(presence.stream(), why));
                    }
                    remove(member.memberId(), turn);
                });
        return gone.isPresent();
    }

    private void commit(MemberState member, GroupEvent.Committed committed, GroupTurn turn) {
        var refused = commit(member, committed.memberEpoch(), committed.offsets(), turn);
        turn.say(
                new GroupEffect.CommitAnswered(committed.stream(), committed.requestId(), refused));
    }

    /// Takes what is the member's to commit.
    ///
    /// @param memberEpoch of the newest assignment that it knows
    /// @return partitions that are not its own
    private List<TopicIdPartition> commit(
            MemberState member,
            long memberEpoch,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            GroupTurn turn) {
        var refused = new ArrayList<TopicIdPartition>();
        offsets.forEach(
                (partition, offset) -> {
                    var grant = member.grants().get(partition);
                    if (grant != null && grant.sinceEpoch() <= memberEpoch) {
                        turn.write(new GroupRecord.OffsetSaved(name, partition, offset), contents);
                    } else {
                        refused.add(partition);
                    }
                });
        return refused;
    }

    /// Commits the offsets of a heartbeat member. As in Kafka, a member with the current epoch may
    /// commit any partition, and one with an older epoch only those that it has owned since then.
    ///
    /// @return the partitions that were rejected; empty if there is no such member
    Optional<List<TopicIdPartition>> progress(
            ClassicEvent.Who who,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            GroupTurn turn) {
        var member = contents.member(who.memberId()).orElse(null);
        if (member == null) {
            return Optional.empty();
        }
        if (who.generation() > member.epoch()) {
            return Optional.of(List.copyOf(offsets.keySet()));
        }
        beats.isAlive(member.memberId(), turn);
        if (who.generation() < member.epoch() || !member.client().isBeating()) {
            return Optional.of(commit(member, who.generation(), offsets, turn));
        }
        offsets.forEach(
                (partition, offset) ->
                        turn.write(new GroupRecord.OffsetSaved(name, partition, offset), contents));
        return Optional.of(List.of());
    }

    /// Offsets were changed from outside.
    void offsetsSet() {
        sights.due();
    }

    /// The members, for those who look at them.
    List<GroupSnapshot.Member> seen() {
        return contents.members().stream()
                .map(
                        member -> {
                            var presence = presences.of(member.memberId());
                            return new GroupSnapshot.Member(
                                    member,
                                    presence.isHere(),
                                    presence.removedAtMs(),
                                    reconciliation.should(member));
                        })
                .toList();
    }

    /// All partitions that members want.
    SortedSet<TopicIdPartition> subscribed() {
        return reconciliation.subscribed();
    }

    /// Topics came, went or grew.
    void topicsChanged() {
        reconciliation.retarget();
    }

    /// Removes who was away or held partitions for too long.
    void expire(GroupTime time, GroupTurn turn) {
        for (var member : List.copyOf(contents.members())) {
            var presence = presences.of(member.memberId());
            boolean isTooSlow = presence.isTooSlow(time.nowMs());
            if (isTooSlow && presence.isConnected()) {
                turn.say(
                        new GroupEffect.StreamEnded(
                                presence.stream(), GroupRefusal.REBALANCE_TIMED_OUT));
            }
            if (isTooSlow || presence.isAwayForTooLong(time.nowMs())) {
                remove(member.memberId(), turn);
            }
        }
    }

    /// When a member expires or a postponed assignment is due, monotonic; [Long#MAX_VALUE] if none.
    long deadlineMs() {
        return Math.min(presences.deadlineMs(), reconciliation.deadlineMs());
    }

    /// Tells members what they may read, where that has changed.
    ///
    /// @param image at least as new as every topic that the group's records name, so what it lacks
    ///   is deleted
    void settle(ClusterImage image, GroupTime time, GroupTurn turn) {
        sights.look(image, turn);
        reconciliation.updateTarget(image, time.nowMs());
        beats.releaseUnread(image, turn);
        if (reconciliation.isDue()) {
            forgetDeletedTopics(image, turn);
            reconciliation.step(image, presences, turn);
        }
        beats.answer(image, time.nowMs(), turn);
    }

    /// Not only when the topic goes: its readers commit once more before they let go.
    private void forgetDeletedTopics(ClusterImage image, GroupTurn turn) {
        for (var partition : List.copyOf(contents.offsets().keySet())) {
            if (image.topics().topic(partition.topicId()).isEmpty()) {
                turn.write(new GroupRecord.OffsetRemoved(name, partition), contents);
            }
        }
    }
}
