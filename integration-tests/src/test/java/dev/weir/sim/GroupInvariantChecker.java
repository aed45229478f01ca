// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupRecord;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.core.MemberState;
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

/// What must hold of groups, judged by the committed log and by what programs do:
///
/// - `O` one owner: whoever reads a partition owns it, unless the group has removed him
/// - `K` kept: a commit comes from the owner and never goes back; what was acknowledged is in the
///   log; a new reader begins where the last commit was
/// - `M` memory: what a coordinator knows is what the log says
final class GroupInvariantChecker {

    /// Who commits from outside of the group.
    private static final String NO_MEMBER = "";

    private record Key(String group, TopicIdPartition partition) {}

    private record Mark(Key key, String memberId, long offset, int lineage) {}

    /// What the log has said of a partition so far.
    private static final class PartitionHistory {
        long lastMark = -1;
        long deletedAtMark = -1;
        int lineage;
    }

    /// A group as the log has it.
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

    /// The members of a group, by id.
    SortedMap<String, MemberState> members(String group) {
        return Collections.unmodifiableSortedMap(committedGroup(group).members);
    }

    /// What a group has committed.
    SortedMap<TopicIdPartition, CommittedOffset> offsets(String group) {
        return Collections.unmodifiableSortedMap(committedGroup(group).offsets);
    }

    /// A record is committed.
    ///
    /// @param isLast whether a leader that has it has nothing half
    void onCommitted(GroupRecord record, boolean isLast) {
        var committedGroup = committedGroup(record.group());
        switch (record) {
            case GroupRecord.MemberSaved(_, var member) -> {
                // A heartbeat member chooses its id and may repeat its first heartbeat.
                if (removed.contains(member.memberId()) && !member.client().usesHeartbeats()) {
                    throw new InvariantViolation(
                            "O", member.memberId() + " was removed and is back");
                }
                committedGroup.members.put(member.memberId(), member);
            }
            case GroupRecord.MemberRemoved(_, var memberId) -> {
                committedGroup.members.remove(memberId);
                removed.add(memberId);
            }
            case GroupRecord.OffsetSaved(var group, var partition, var offset) -> {
                onCommitted(new Key(group, partition), committedGroup, offset);
                committedGroup.offsets.put(partition, offset);
            }
            case GroupRecord.OffsetRemoved(var group, var partition) -> {
                onOffsetRemoved(new Key(group, partition), committedGroup);
                committedGroup.offsets.remove(partition);
            }
            case GroupRecord.InitialCountSaved _,
                    GroupRecord.InitialCountRemoved _,
                    GroupRecord.ClassicMemberSaved _,
                    GroupRecord.ClassicMemberRemoved _,
                    GroupRecord.GenerationSaved _,
                    GroupRecord.GenerationRemoved _ -> {}
            case GroupRecord.GroupEmptied(_, long sinceMs) -> committedGroup.emptySinceMs = sinceMs;
            case GroupRecord.GroupRemoved _ -> committedGroup.emptySinceMs = 0;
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
                    name(mark.memberId()) + " committed in " + key + ", which is " + name(owner));
        }
        var before = committedGroup.offsets.get(key.partition());
        boolean wentBackwards =
                mark.lineage() < history.lineage
                        || (mark.lineage() == history.lineage
                                && before != null
                                && offset.offset() < before.offset());
        if (wentBackwards) {
            throw new InvariantViolation("K", key + " went back from " + before + " to " + offset);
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
            throw new InvariantViolation("K", "the offset in " + key + " is gone");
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
                            "O", partition + " is " + other + "'s and " + member.memberId() + "'s");
                }
                for (var reader : readers.getOrDefault(new Key(group, partition), List.of())) {
                    checkOwner(committedGroup, partition, reader.position(partition).memberId());
                }
            }
        }
    }

    /// Whoever the group still counts as a member reads only what is his.
    private void checkOwner(
            CommittedGroup committedGroup, TopicIdPartition partition, String memberId) {
        if (committedGroup.members.containsKey(memberId)
                && !owner(committedGroup, partition).equals(memberId)) {
            throw new InvariantViolation(
                    "O",
                    memberId
                            + " reads "
                            + partition
                            + " of "
                            + name(owner(committedGroup, partition)));
        }
    }

    /// A program begins to read a partition.
    ///
    /// @param start where; empty: the group never committed there
    /// @param ownLineages lineages of the offsets that this program has committed there
    /// @return the lineage of the start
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
                throw new InvariantViolation("K", memberId + " begins anew, not at " + committed);
            }
            return newLineage();
        }
        long offset = start.getAsLong();
        if (committed != null && committed.offset() == offset) {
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
                    "K", memberId + " begins at " + offset + ", not at " + committed);
        }
        return lineage;
    }

    void addReader(String group, TopicIdPartition partition, SimConsumerPositions reader) {
        readers.computeIfAbsent(new Key(group, partition), _ -> new ArrayList<>()).add(reader);
    }

    void removeReader(String group, TopicIdPartition partition, SimConsumerPositions reader) {
        readers.getOrDefault(new Key(group, partition), new ArrayList<>()).remove(reader);
    }

    /// Who reads a partition.
    List<SimConsumerPositions> readers(String group, TopicIdPartition partition) {
        return readers.getOrDefault(new Key(group, partition), List.of());
    }

    /// An offset that can be found again in the log.
    CommittedOffset mark(
            String group, String memberId, TopicIdPartition partition, long offset, int lineage) {
        marks.add(new Mark(new Key(group, partition), memberId, offset, lineage));
        return new CommittedOffset(offset, Integer.toString(marks.size() - 1), simulation.wallMs());
    }

    /// An offset that is set from outside; the coordinator has it now.
    CommittedOffset markAdminCommit(String group, TopicIdPartition partition, long offset) {
        return mark(group, NO_MEMBER, partition, offset, newLineage());
    }

    /// Somebody has the coordinator forget an offset, now.
    void onDeleteRequested(String group, TopicIdPartition partition) {
        history(new Key(group, partition)).deletedAtMark = marks.size();
    }

    /// Somebody has the coordinator forget a group, now.
    void onDeleteRequested(String group) {
        committedGroup(group).deletedAtMark = marks.size();
    }

    /// A member was told that an offset is stored.
    void onCommitAcknowledged(CommittedOffset offset) {
        int number = Integer.parseInt(offset.metadata());
        var key = marks.get(number).key();
        if (exists(key.partition()) && history(key).lastMark < number) {
            throw new InvariantViolation(
                    "K", offset + " in " + key + " is acknowledged, not stored");
        }
        simulation.counters().acknowledged++;
    }

    /// A program was told that the group goes on there, or later.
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
        if (!isStored && isBehind && exists(partition)) {
            throw new InvariantViolation(
                    "K", group + " has " + now + " in " + partition + ", not " + position);
        }
    }

    /// A member was told that an offset is not stored.
    void onCommitRejected(CommittedOffset offset) {
        var mark = marks.get(Integer.parseInt(offset.metadata()));
        simulation.counters().rejectedCommits++;
        var member = committedGroup(mark.key().group()).members.get(mark.memberId());
        if (member != null && member.ownership().containsKey(mark.key().partition())) {
            throw new InvariantViolation(
                    "K",
                    mark.memberId() + " may not commit " + offset + " in its own " + mark.key());
        }
    }

    /// Compares what a coordinator knows with what the log says.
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
                throw new InvariantViolation(
                        "M", context + ": " + group + " is not what the log says");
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
                    "M", context + ": " + unmatched.keySet() + " are not known");
        }
    }
}
