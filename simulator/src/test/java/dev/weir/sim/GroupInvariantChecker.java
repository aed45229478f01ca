// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.core.MemberState;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Checks the safety invariants of consumer groups against the committed offsets log and the
/// behavior of the simulated clients.
///
/// - `O` (ownership): a partition has at most one owner, and a member reads only partitions that it
///   owns, unless the group has removed that member.
/// - `K` (commits): a commit comes from the owner and never goes backwards, every acknowledged
///   commit is in the log, and a new reader starts at the last commit.
/// - `M` (memory): a coordinator's in-memory state matches the log.
final class GroupInvariantChecker {

    /// The member ID for commits by an admin client.
    private static final String NO_MEMBER = "";

    private record Key(String group, TopicIdPartition partition) {}

    private record Mark(Key key, String memberId, long offset, int lineage) {}

    /// A member started to read at the committed offset.
    ///
    /// @param lineage the newest lineage at that time
    private record Start(String memberId, long offset, int lineage) {}

    /// The commit history of one partition in one group.
    private static final class PartitionHistory {
        final List<Start> starts = new ArrayList<>();
        long lastMark = -1;
        long deletedAtMark = -1;
        int lineage;
    }

    /// A group's state according to the committed log.
    private static final class CommittedGroup {
        final SortedMap<String, MemberState> members = new TreeMap<>();
        final SortedMap<TopicIdPartition, CommittedOffset> offsets = new TreeMap<>();
        long emptySinceMs;
        long deletedAtMark = -1;
    }

    private final GroupSimulation simulation;
    private final SortedMap<String, CommittedGroup> groups = new TreeMap<>();
    private final Set<String> removed = new HashSet<>();
    private final List<Mark> marks = new ArrayList<>();
    private final Map<Key, PartitionHistory> histories = new HashMap<>();
    private final Map<Key, List<SimConsumerPositions>> readers = new HashMap<>();
    private int lineages;

    GroupInvariantChecker(GroupSimulation simulation) {
        this.simulation = simulation;
    }

    int newLineage() {
        return ++lineages;
    }

    private CommittedGroup committedGroup(String group) {
        return groups.computeIfAbsent(group, _ -> new CommittedGroup());
    }

    private PartitionHistory history(Key key) {
        return histories.computeIfAbsent(key, _ -> new PartitionHistory());
    }

    private boolean exists(TopicIdPartition partition) {
        return simulation.metadata().latest().topics().partition(partition).isPresent();
    }

    /// Returns the members of a group, by member ID.
    SortedMap<String, MemberState> members(String group) {
        return Collections.unmodifiableSortedMap(committedGroup(group).members);
    }

    /// Returns the committed offsets of a group.
    SortedMap<TopicIdPartition, CommittedOffset> offsets(String group) {
        return Collections.unmodifiableSortedMap(committedGroup(group).offsets);
    }

    /// Applies a committed record and checks it.
    ///
    /// @param isLast whether the record ends a batch; a new leader has only whole batches, so the
    ///   state must be consistent at this point
    void onCommitted(GroupStateRecord record, boolean isLast) {
        var committedGroup = committedGroup(record.group());
        switch (record) {
            case GroupStateRecord.MemberSaved(_, var member) -> {
                // A heartbeat member chooses its id and may repeat its first heartbeat.
                if (removed.contains(member.memberId()) && !member.client().usesHeartbeats()) {
                    throw new InvariantViolation(
                            "O", member.memberId() + " reappeared after it was removed");
                }
                committedGroup.members.put(member.memberId(), member);
            }
            case GroupStateRecord.MemberRemoved(_, var memberId) -> {
                committedGroup.members.remove(memberId);
                removed.add(memberId);
            }
            case GroupStateRecord.OffsetSaved(var group, var partition, var offset) -> {
                onCommitted(new Key(group, partition), committedGroup, offset);
                committedGroup.offsets.put(partition, offset);
            }
            case GroupStateRecord.OffsetRemoved(var group, var partition) -> {
                onOffsetRemoved(new Key(group, partition), committedGroup);
                committedGroup.offsets.remove(partition);
            }
            case GroupStateRecord.PendingOffsetSaved _,
                    GroupStateRecord.InitialCountSaved _,
                    GroupStateRecord.InitialCountRemoved _,
                    GroupStateRecord.ClassicMemberSaved _,
                    GroupStateRecord.ClassicMemberRemoved _,
                    GroupStateRecord.GenerationSaved _,
                    GroupStateRecord.GenerationRemoved _,
                    GroupStateRecord.Share _ -> {}
            case GroupStateRecord.GroupEmptied(_, long sinceMs) ->
                    committedGroup.emptySinceMs = sinceMs;
            case GroupStateRecord.GroupRemoved _ -> committedGroup.emptySinceMs = 0;
            case GroupStateRecord.Owned _ ->
                    throw new IllegalStateException("simulated clients have no owner: " + record);
        }
        if (isLast) {
            groups.forEach(this::checkSingleOwner);
        }
    }

    private void onCommitted(Key key, CommittedGroup committedGroup, CommittedOffset offset) {
        int number = Integer.parseInt(offset.metadata());
        var mark = marks.get(number);
        var history = history(key);
        var owner = owner(committedGroup, key.partition());
        if (!mark.memberId().equals(owner)) {
            throw new InvariantViolation(
                    "K",
                    name(mark.memberId())
                            + " committed in "
                            + key
                            + ", whose owner is "
                            + name(owner));
        }
        var before = committedGroup.offsets.get(key.partition());
        boolean wentBackwards =
                mark.lineage() < history.lineage
                        || (mark.lineage() == history.lineage
                                && before != null
                                && offset.offset() < before.offset());
        if (wentBackwards) {
            throw new InvariantViolation(
                    "K",
                    "the offset of " + key + " went backwards from " + before + " to " + offset);
        }
        history.lineage = mark.lineage();
        history.lastMark = Math.max(history.lastMark, number);
        simulation.counters().commits++;
    }

    private static String name(String memberId) {
        return memberId.isEmpty() ? "nobody" : memberId;
    }

    private static String owner(CommittedGroup committedGroup, TopicIdPartition partition) {
        for (var member : committedGroup.members.values()) {
            if (member.ownership().containsKey(partition)) {
                return member.memberId();
            }
        }
        return NO_MEMBER;
    }

    private void onOffsetRemoved(Key key, CommittedGroup committedGroup) {
        var history = history(key);
        long lastMs =
                committedGroup.offsets.values().stream()
                        .mapToLong(CommittedOffset::committedAtMs)
                        .reduce(committedGroup.emptySinceMs, Math::max);
        boolean isExpired =
                committedGroup.members.isEmpty()
                        && simulation.wallMs() - lastMs
                                >= simulation.plan().settings().offsetsRetentionMs();
        boolean isRequested =
                Math.max(committedGroup.deletedAtMark, history.deletedAtMark) > history.lastMark;
        if (!isExpired && !isRequested && exists(key.partition())) {
            throw new InvariantViolation(
                    "K",
                    "the offset of "
                            + key
                            + " was removed although it was neither expired nor deleted");
        }
        simulation.counters().removedOffsets++;
        history.lastMark = marks.size();
    }

    private void checkSingleOwner(String group, CommittedGroup committedGroup) {
        var owners = new HashMap<TopicIdPartition, String>();
        for (var member : committedGroup.members.values()) {
            for (var partition : member.ownership().keySet()) {
                var other = owners.put(partition, member.memberId());
                if (other != null) {
                    throw new InvariantViolation(
                            "O",
                            partition + " is owned by both " + other + " and " + member.memberId());
                }
                for (var reader : readers.getOrDefault(new Key(group, partition), List.of())) {
                    checkOwner(committedGroup, partition, reader.position(partition).memberId());
                }
            }
        }
    }

    /// Checks that a reader that is still a member of the group owns the partition.
    private void checkOwner(
            CommittedGroup committedGroup, TopicIdPartition partition, String memberId) {
        if (committedGroup.members.containsKey(memberId)
                && !owner(committedGroup, partition).equals(memberId)) {
            throw new InvariantViolation(
                    "O",
                    memberId
                            + " reads "
                            + partition
                            + ", whose owner is "
                            + name(owner(committedGroup, partition)));
        }
    }

    /// Checks the position at which a client starts to read a partition.
    ///
    /// @param start the start offset, or empty if the client was given no committed offset
    /// @param ownLineages the lineages of the offsets that this client has committed in the
    ///   partition (see [SimConsumerPositions])
    /// @return the lineage of the start position
    int onReadStarted(
            String group,
            String memberId,
            TopicIdPartition partition,
            OptionalLong start,
            Map<Long, Integer> ownLineages) {
        var committedGroup = committedGroup(group);
        var history = history(new Key(group, partition));
        if (!committedGroup.members.containsKey(memberId) || !exists(partition)) {
            return newLineage();
        }
        checkOwner(committedGroup, partition, memberId);
        var committed = committedGroup.offsets.get(partition);
        if (start.isEmpty()) {
            if (committed != null) {
                throw new InvariantViolation(
                        "K", memberId + " starts without an offset instead of at " + committed);
            }
            return newLineage();
        }
        long offset = start.getAsLong();
        if (committed != null && committed.offset() == offset) {
            history.starts.add(new Start(memberId, offset, lineages));
            return history.lineage;
        }
        int lineage = ownLineages.getOrDefault(offset, -1);
        boolean isAhead =
                lineage > history.lineage
                        || (lineage == history.lineage
                                && committed != null
                                && offset > committed.offset());
        if (!isAhead) {
            throw new InvariantViolation(
                    "K", memberId + " starts at " + offset + " instead of " + committed);
        }
        return lineage;
    }

    void addReader(String group, TopicIdPartition partition, SimConsumerPositions reader) {
        readers.computeIfAbsent(new Key(group, partition), _ -> new ArrayList<>()).add(reader);
    }

    void removeReader(String group, TopicIdPartition partition, SimConsumerPositions reader) {
        readers.getOrDefault(new Key(group, partition), new ArrayList<>()).remove(reader);
    }

    /// Returns the clients that are reading a partition.
    List<SimConsumerPositions> readers(String group, TopicIdPartition partition) {
        return readers.getOrDefault(new Key(group, partition), List.of());
    }

    /// Returns an offset to commit, with a unique number in its metadata that identifies it in the
    /// log.
    CommittedOffset mark(
            String group, String memberId, TopicIdPartition partition, long offset, int lineage) {
        marks.add(new Mark(new Key(group, partition), memberId, offset, lineage));
        return new CommittedOffset(offset, Integer.toString(marks.size() - 1), simulation.wallMs());
    }

    /// Returns a marked offset for an admin commit that is reaching the coordinator now.
    CommittedOffset markAdminCommit(String group, TopicIdPartition partition, long offset) {
        return mark(group, NO_MEMBER, partition, offset, newLineage());
    }

    /// Records that a request to delete an offset is reaching the coordinator now.
    void onDeleteRequested(String group, TopicIdPartition partition) {
        history(new Key(group, partition)).deletedAtMark = marks.size();
    }

    /// Records that a request to delete a group is reaching the coordinator now.
    void onDeleteRequested(String group) {
        committedGroup(group).deletedAtMark = marks.size();
    }

    /// Checks that an offset whose commit was acknowledged to a member is in the log.
    void onCommitAcknowledged(CommittedOffset offset) {
        int number = Integer.parseInt(offset.metadata());
        var key = marks.get(number).key();
        if (exists(key.partition()) && history(key).lastMark < number) {
            throw new InvariantViolation(
                    "K", offset + " in " + key + " was acknowledged but is not stored");
        }
        simulation.counters().acknowledged++;
    }

    /// Checks that the committed offset is at or after a position whose commit was confirmed to the
    /// application.
    void onCommitConfirmed(
            String group, TopicIdPartition partition, SimConsumerPositions.Position position) {
        var history = history(new Key(group, partition));
        var now = committedGroup(group).offsets.get(partition);
        boolean isStored = now != null && now.offset() == position.offset();
        boolean isBehind =
                position.lineage() > history.lineage
                        || (position.lineage() == history.lineage
                                && now != null
                                && now.offset() < position.offset());
        if (!isStored && isBehind && exists(partition) && !isTakenOverAt(history, position)) {
            throw new InvariantViolation(
                    "K",
                    group
                            + " has "
                            + now
                            + " in "
                            + partition
                            + ", which is behind the confirmed "
                            + position);
        }
    }

    /// Returns whether another member continued at a position. A consumer does not send an offset
    /// that is already committed, even after a seek, and may confirm it after the next owner has
    /// committed.
    private boolean isTakenOverAt(
            PartitionHistory history, SimConsumerPositions.Position position) {
        // A removed member may start at its position only after its successor did.
        int sinceLineage = removed.contains(position.memberId()) ? 0 : position.lineage();
        return history.starts.stream()
                .anyMatch(
                        start ->
                                start.offset() == position.offset()
                                        && start.lineage() >= sinceLineage
                                        && !start.memberId().equals(position.memberId()));
    }

    /// Checks that a member whose commit was rejected does not own the partition.
    void onCommitRejected(CommittedOffset offset) {
        var mark = marks.get(Integer.parseInt(offset.metadata()));
        simulation.counters().rejectedCommits++;
        var member = committedGroup(mark.key().group()).members.get(mark.memberId());
        if (member != null && member.ownership().containsKey(mark.key().partition())) {
            throw new InvariantViolation(
                    "K",
                    "the commit of "
                            + offset
                            + " by "
                            + mark.memberId()
                            + " was rejected although it owns "
                            + mark.key());
        }
    }

    /// Checks that a coordinator's in-memory state matches the committed log.
    void compare(List<GroupSnapshot> known, String context) {
        simulation.counters().comparisons++;
        var unmatched = new TreeMap<>(groups);
        for (var group : known) {
            var committedGroup = unmatched.remove(group.name());
            var members = new TreeMap<String, MemberState>();
            group.members().forEach(each -> members.put(each.state().memberId(), each.state()));
            if (committedGroup == null
                    || !committedGroup.members.equals(members)
                    || !committedGroup.offsets.equals(group.offsets())) {
                throw new InvariantViolation("M", context + ": " + group + " differs from the log");
            }
        }
        unmatched
                .values()
                .removeIf(
                        committedGroup ->
                                committedGroup.members.isEmpty()
                                        && committedGroup.offsets.isEmpty()
                                        && committedGroup.emptySinceMs == 0);
        if (!unmatched.isEmpty()) {
            throw new InvariantViolation(
                    "M", context + ": the coordinator lacks the groups " + unmatched.keySet());
        }
    }
}
