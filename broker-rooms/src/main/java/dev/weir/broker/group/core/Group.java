// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicAnswer;
import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.classic.core.ClassicGroup;
import dev.weir.broker.group.classic.core.ClassicRefusal;
import dev.weir.broker.group.classic.core.Generation;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// One group, and how far it got. Its members are those to whom the cluster assigns
/// ([ConsumerGroup]), or those that share work by themselves ([ClassicGroup]); never both at once.
/// Which kind it is, the first one decides that comes while there are none.
///
/// **Ownership:** not thread-safe; its [GroupShard] drives it.
final class Group {

    /// How long an empty group without offsets is kept at least: five minutes, which is Kafka's
    /// average.
    private static final long RETENTION_WITHOUT_OFFSETS_MS = 5 * 60_000;

    private final String name;
    private final LongSupplier offsetsRetentionMs;
    private final GroupContents contents = new GroupContents();
    private final ConsumerGroup consumers;
    private final ClassicGroup classic;
    private final GroupFootprint footprint;

    /// Reads that wait for [#settle], where they share one copy of the group.
    private final List<Long> describeCalls = new ArrayList<>();

    private final List<Long> offsetCalls = new ArrayList<>();

    /// When the last offset of a group that never had members was deleted: wall clock, or 0. As in
    /// Kafka, the group can be listed and deleted for a while. This is not persisted.
    private long offsetsDeletedAtMs;

    /// @param config supplies the group's current configuration
    /// @param offsetsRetentionMs supplies the cluster's current `offsets.retention.ms`
    Group(
            String name,
            GroupSettings settings,
            Supplier<GroupConfig> config,
            LongSupplier offsetsRetentionMs,
            GroupMemory memory) {
        this.name = name;
        this.offsetsRetentionMs = offsetsRetentionMs;
        this.consumers = new ConsumerGroup(name, settings, config, contents);
        this.classic = new ClassicGroup(settings.classic());
        this.footprint = new GroupFootprint(name, memory, contents, consumers, classic);
    }

    /// Whether there is nothing to remember.
    boolean isVoid() {
        return contents.isVoid() && classic.isVoid() && offsetsDeletedAtMs == 0;
    }

    /// Whether the records replayed so far have left nothing at all.
    boolean isBlank() {
        return isVoid() && contents.heapBytes() == 0;
    }

    /// Stops counting the group's memory.
    void release() {
        footprint.release();
    }

    /// A record of an earlier coordinator.
    void replay(GroupRecord record) {
        switch (record) {
            case GroupRecord.ClassicMemberSaved(_, var member) -> classic.replay(member);
            case GroupRecord.ClassicMemberRemoved(_, var memberId) ->
                    classic.replayRemoved(memberId);
            case GroupRecord.GenerationSaved(_, var generation) -> classic.replay(generation);
            case GroupRecord.GenerationRemoved _ -> classic.replay(Generation.NONE);
            default -> contents.replay(record);
        }
    }

    /// Begins to coordinate after a replay.
    void begin(GroupTime time) {
        consumers.begin(time);
        classic.begin(time.nowMs());
        footprint.update(isVoid());
    }

    /// Reacts to an event. [#settle] has to follow, once for any number of them.
    ///
    /// @param image the coordinator's newest
    void on(GroupEvent event, GroupTime time, ClusterImage image, GroupTurn turn) {
        if (dependsOnMembership(event) && deadlineMs() <= time.nowMs()) {
            expire(time, turn);
        }
        if (!footprint.admits(event, image)) {
            refuseForMemory(event, time, turn);
            return;
        }
        var before = membership();
        switch (event) {
            case GroupEvent.Joined joined when !classic.isEmpty() ->
                    turn.say(new GroupEffect.StreamEnded(joined.stream(), GroupRefusal.OTHER_KIND));
            case GroupEvent.Beat beat when !classic.isEmpty() ->
                    answer(beat.call(), Optional.of(GroupRefusal.OTHER_KIND), turn);
            case GroupEvent.OfConsumers asked -> {
                consumers.on(asked, time, turn);
                if (!contents.members().isEmpty()) {
                    classic.forget(new ClassicRecords(name, contents, turn));
                }
            }
            case GroupEvent.Classic(var asked) -> classic(asked, time, turn);
            case GroupEvent.Progressed progressed -> progress(progressed, image, turn);
            case GroupEvent.OffsetsSet set -> {
                boolean existed = !isVoid();
                set(set, image, turn);
                if (existed && isVoid()) {
                    offsetsDeletedAtMs = time.wallMs();
                }
            }
            case GroupEvent.OffsetsAsked(long call) -> offsetCalls.add(call);
            case GroupEvent.Asked(long call) -> describeCalls.add(call);
            case GroupEvent.Deleted(long call) -> delete(call, turn);
        }
        rest(before, time, turn);
        if (isVoid()) {
            answerReads(image, turn);
        }
        footprint.update(isVoid());
    }

    private void refuseForMemory(GroupEvent event, GroupTime time, GroupTurn turn) {
        var full = Optional.of(GroupRefusal.COORDINATOR_FULL);
        switch (event) {
            case GroupEvent.Joined joined -> endStream(joined.stream(), time, turn);
            case GroupEvent.Committed commit -> endStream(commit.stream(), time, turn);
            case GroupEvent.Beat beat -> answer(beat.call(), full, turn);
            case GroupEvent.OffsetsSet set -> answer(set.call(), full, turn);
            case GroupEvent.Progressed commit ->
                    answer(
                            commit.call(),
                            Optional.of(ClassicRefusal.COORDINATOR_FULL),
                            List.of(),
                            turn);
            case GroupEvent.Classic(var asked) ->
                    turn.say(
                            new GroupEffect.ClassicAnswered(
                                    asked.call(),
                                    new ClassicAnswer.Refused(ClassicRefusal.COORDINATOR_FULL)));
            default ->
                    throw new IllegalStateException(
                            "an event that needs no memory was refused: " + event);
        }
    }

    private void endStream(long stream, GroupTime time, GroupTurn turn) {
        turn.say(new GroupEffect.StreamEnded(stream, GroupRefusal.COORDINATOR_FULL));
        consumers.on(new GroupEvent.Disconnected(stream), time, turn);
    }

    /// Returns whether an event from outside the group must not see a member whose session has
    /// expired since the last tick.
    private static boolean dependsOnMembership(GroupEvent event) {
        return event instanceof GroupEvent.Deleted
                || event instanceof GroupEvent.Asked
                || event instanceof GroupEvent.OffsetsSet
                || (event instanceof GroupEvent.Progressed commit && commit.who().generation() < 0);
    }

    /// The protocol that a group's members use.
    private enum Membership {
        NONE,
        STREAMS,
        HEARTBEATS,
        CLASSIC
    }

    private Membership membership() {
        if (contents.members().isEmpty()) {
            return classic.isEmpty() ? Membership.NONE : Membership.CLASSIC;
        }
        // Any member will do: this matters only when the last one leaves.
        boolean isBeating = contents.members().iterator().next().client().isBeating();
        return isBeating ? Membership.HEARTBEATS : Membership.STREAMS;
    }

    private boolean hasMembers() {
        return !contents.members().isEmpty() || !classic.isEmpty();
    }

    private void classic(ClassicEvent asked, GroupTime time, GroupTurn turn) {
        var records = new ClassicRecords(name, contents, turn);
        if (contents.members().isEmpty()) {
            classic.on(asked, time.nowMs(), records);
        } else if (asked instanceof ClassicEvent.Left(long call, var members)) {
            records.say(
                    call,
                    new ClassicAnswer.Gone(
                            members.stream()
                                    .map(
                                            who ->
                                                    consumers.dismiss(who, turn)
                                                            ? Optional.<ClassicRefusal>empty()
                                                            : Optional.of(
                                                                    ClassicRefusal.UNKNOWN_MEMBER))
                                    .toList()));
        } else if (!(asked instanceof ClassicEvent.HungUp)) {
            records.say(asked.call(), new ClassicAnswer.Refused(ClassicRefusal.OTHER_KIND));
        }
    }

    private void progress(GroupEvent.Progressed progressed, ClusterImage image, GroupTurn turn) {
        var who = progressed.who();
        var offsets = new TreeMap<>(progressed.offsets());
        var refused = new ArrayList<>(offsets.keySet());
        refused.removeIf(partition -> topic(partition, image).isPresent());
        refused.forEach(offsets::remove);
        Optional<ClassicRefusal> refusal;
        if (!progressed.supportsMemberEpoch() && contents.member(who.memberId()).isPresent()) {
            refusal = Optional.of(ClassicRefusal.MEMBER_EPOCH_REQUIRED);
        } else if (!contents.members().isEmpty()) {
            var fenced = consumers.progress(who, offsets, turn);
            fenced.ifPresent(refused::addAll);
            refusal =
                    fenced.isEmpty()
                            ? Optional.of(ClassicRefusal.UNKNOWN_MEMBER)
                            : Optional.empty();
        } else {
            // Consumers that assign partitions themselves may send a member id or an instance id
            // (KAFKA-14201). Only the generation tells them from members.
            boolean isStandalone = who.generation() < 0 && !classic.hasMembers();
            refusal =
                    isStandalone
                            ? Optional.empty()
                            : isVoid()
                                    ? Optional.of(ClassicRefusal.UNKNOWN_GROUP)
                                    : classic.commits(
                                            who, new ClassicRecords(name, contents, turn));
            if (refusal.isEmpty()) {
                offsets.forEach(
                        (partition, offset) ->
                                turn.write(
                                        new GroupRecord.OffsetSaved(name, partition, offset),
                                        contents));
            }
        }
        answer(progressed.call(), refusal, refused, turn);
    }

    private static Optional<TopicImage> topic(TopicIdPartition partition, ClusterImage image) {
        return image.topics().topic(partition.topicId());
    }

    private void set(GroupEvent.OffsetsSet set, ClusterImage image, GroupTurn turn) {
        boolean isOwned =
                set.offsets().keySet().stream().anyMatch(each -> isOwned(each, image))
                        || set.removed().stream().anyMatch(each -> isOwned(each, image));
        if (isOwned) {
            answer(set.call(), Optional.of(GroupRefusal.GROUP_NOT_EMPTY), turn);
            return;
        }
        set.offsets()
                .forEach(
                        (partition, offset) ->
                                turn.write(
                                        new GroupRecord.OffsetSaved(name, partition, offset),
                                        contents));
        for (var partition : set.removed()) {
            if (contents.offsets().containsKey(partition)) {
                turn.write(new GroupRecord.OffsetRemoved(name, partition), contents);
            }
        }
        consumers.offsetsSet();
        answer(set.call(), Optional.empty(), turn);
    }

    /// Whether a member is at work there. Of one that does not say what it reads, nobody knows.
    private boolean isOwned(TopicIdPartition partition, ClusterImage image) {
        var topic = topic(partition, image).map(TopicImage::name);
        return contents.owner(partition).isPresent()
                || classic.snapshot().mayRead(topic.orElse(""));
    }

    private void answerReads(ClusterImage image, GroupTurn turn) {
        if (!offsetCalls.isEmpty()) {
            var offsets = Collections.unmodifiableSortedMap(new TreeMap<>(contents.offsets()));
            offsetCalls.forEach(call -> turn.say(new GroupEffect.OffsetsShown(call, offsets)));
            offsetCalls.clear();
        }
        if (isVoid()) {
            describeCalls.forEach(
                    call -> answer(call, Optional.of(GroupRefusal.UNKNOWN_GROUP), turn));
        } else if (!describeCalls.isEmpty()) {
            var snapshot = snapshot(image);
            describeCalls.forEach(call -> turn.say(new GroupEffect.Shown(call, snapshot)));
        }
        describeCalls.clear();
    }

    /// The group as it is now.
    GroupSnapshot snapshot(ClusterImage image) {
        var others = classic.snapshot();
        var view = new ClassicView(others, image);
        boolean isClassic = !others.members().isEmpty();
        var positions = new TreeMap<>(contents.offsets());
        positions.values().removeIf(offset -> !offset.isPosition());
        return new GroupSnapshot(
                name,
                Assignments.vote(contents.members()),
                isClassic ? view.members() : consumers.seen(),
                isClassic ? view.subscribed() : consumers.subscribed(),
                positions,
                contents.idleSinceMs(),
                others,
                !contents.members().isEmpty() || (contents.wasEmptied() && classic.isVoid()));
    }

    private void delete(long call, GroupTurn turn) {
        if (isVoid()) {
            answer(call, Optional.of(GroupRefusal.UNKNOWN_GROUP), turn);
        } else if (hasMembers()) {
            answer(call, Optional.of(GroupRefusal.GROUP_NOT_EMPTY), turn);
        } else {
            forget(turn);
            answer(call, Optional.empty(), turn);
        }
    }

    private static void answer(long call, Optional<GroupRefusal> refusal, GroupTurn turn) {
        turn.say(new GroupEffect.CallAnswered(call, refusal));
    }

    private static void answer(
            long call,
            Optional<ClassicRefusal> refusal,
            List<TopicIdPartition> refused,
            GroupTurn turn) {
        turn.say(new GroupEffect.ProgressTaken(call, refusal, refused));
    }

    /// Handles the departure of the last member. As in Kafka, a group of Kafka consumers stays for
    /// a while even without offsets, so that it can be listed and deleted.
    private void rest(Membership before, GroupTime time, GroupTurn turn) {
        // A classic group that never formed a generation is as it was before the attempt to join.
        boolean neverFormed = before == Membership.CLASSIC && classic.isVoid();
        if (before == Membership.NONE || hasMembers() || neverFormed) {
            return;
        }
        if (before == Membership.STREAMS && contents.offsets().isEmpty()) {
            forget(turn);
        } else {
            turn.write(new GroupRecord.Emptied(name, time.wallMs()), contents);
        }
    }

    private long retentionMs() {
        return contents.offsets().isEmpty()
                ? Math.min(RETENTION_WITHOUT_OFFSETS_MS, offsetsRetentionMs.getAsLong())
                : offsetsRetentionMs.getAsLong();
    }

    private void forget(GroupTurn turn) {
        offsetsDeletedAtMs = 0;
        for (var partition : List.copyOf(contents.offsets().keySet())) {
            turn.write(new GroupRecord.OffsetRemoved(name, partition), contents);
        }
        for (var wish : contents.wishes()) {
            turn.write(new GroupRecord.SightRemoved(name, wish), contents);
        }
        classic.forget(new ClassicRecords(name, contents, turn));
        turn.write(new GroupRecord.Forgotten(name), contents);
    }

    /// Nodes came or went.
    ///
    /// @param processes of those that are there
    void nodesChanged(Set<UUID> processes, GroupTime time) {
        consumers.nodesChanged(processes, time);
    }

    /// Topics came, went or grew.
    void topicsChanged() {
        consumers.topicsChanged();
    }

    /// Removes members that were away, silent or in the way for too long, and offsets that nobody
    /// came back for.
    void expire(GroupTime time, GroupTurn turn) {
        var before = membership();
        consumers.expire(time, turn);
        classic.expire(time.nowMs(), new ClassicRecords(name, contents, turn));
        rest(before, time, turn);
        boolean isForgotten =
                !hasMembers()
                        && !isVoid()
                        && time.mayExpire()
                        && time.wallMs() - Math.max(contents.idleSinceMs(), offsetsDeletedAtMs)
                                >= retentionMs();
        if (isForgotten) {
            forget(turn);
        }
    }

    /// When [#expire] next finds something to do with members, monotonic; [Long#MAX_VALUE] if
    /// never.
    long deadlineMs() {
        return Math.min(consumers.deadlineMs(), classic.deadlineMs());
    }

    /// Tells members what has changed for them.
    ///
    /// @param image at least as new as every topic that the group's records name, so what it lacks
    ///   is deleted
    void settle(ClusterImage image, GroupTime time, GroupTurn turn) {
        consumers.settle(image, time, turn);
        answerReads(image, turn);
        footprint.update(isVoid());
    }
}
