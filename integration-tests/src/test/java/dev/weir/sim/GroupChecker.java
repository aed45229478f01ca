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
final class GroupChecker {

    /// Who commits from outside of the group.
    private static final String OUTSIDE = "";

    private record Key(String group, TopicIdPartition partition) {}

    private record Mark(Key key, String memberId, long offset, int lineage) {}

    /// What the log has said of a partition so far.
    private static final class History {
        long lastMark = -1;
        long forgottenAtMark = -1;
        int lineage;
    }

    /// A group as the log has it.
    private static final class Truth {
        final SortedMap<String, MemberState> members = new TreeMap<>();
        final SortedMap<TopicIdPartition, CommittedOffset> offsets = new TreeMap<>();
        long emptySinceMs;
        long forgottenAtMark = -1;
    }

    private final GroupSimulation simulation;
    private final SortedMap<String, Truth> groups = new TreeMap<>();
    private final Set<String> removed = new HashSet<>();
    private final List<Mark> marks = new ArrayList<>();
    private final Map<Key, History> histories = new HashMap<>();
    private final Map<Key, List<Readings>> readers = new HashMap<>();
    private int lineages;

    GroupChecker(GroupSimulation simulation) {
        this.simulation = simulation;
    }

    int newLineage() {
        return ++lineages;
    }

    private Truth truth(String group) {
        return groups.computeIfAbsent(group, _ -> new Truth());
    }

    private History history(Key key) {
        return histories.computeIfAbsent(key, _ -> new History());
    }

    private boolean exists(TopicIdPartition partition) {
        return simulation.metadata().newest().topics().partition(partition).isPresent();
    }

    /// The members of a group, by id.
    SortedMap<String, MemberState> members(String group) {
        return Collections.unmodifiableSortedMap(truth(group).members);
    }

    /// What a group has committed.
    SortedMap<TopicIdPartition, CommittedOffset> offsets(String group) {
        return Collections.unmodifiableSortedMap(truth(group).offsets);
    }

    /// A record is committed.
    ///
    /// @param isLast whether a leader that has it has nothing half
    void committed(GroupRecord record, boolean isLast) {
        var truth = truth(record.group());
        switch (record) {
            case GroupRecord.MemberSaved(_, var member) -> {
                // A heartbeat member chooses its id and may repeat its first heartbeat.
                if (removed.contains(member.memberId()) && !member.client().isBeating()) {
                    throw new Violation("O", member.memberId() + " was removed and is back");
                }
                truth.members.put(member.memberId(), member);
            }
            case GroupRecord.MemberRemoved(_, var memberId) -> {
                truth.members.remove(memberId);
                removed.add(memberId);
            }
            case GroupRecord.OffsetSaved(var group, var partition, var offset) -> {
                committed(new Key(group, partition), truth, offset);
                truth.offsets.put(partition, offset);
            }
            case GroupRecord.OffsetRemoved(var group, var partition) -> {
                forgotten(new Key(group, partition), truth);
                truth.offsets.remove(partition);
            }
            case GroupRecord.TopicSeen _,
                    GroupRecord.SightRemoved _,
                    GroupRecord.ClassicMemberSaved _,
                    GroupRecord.ClassicMemberRemoved _,
                    GroupRecord.GenerationSaved _,
                    GroupRecord.GenerationRemoved _ -> {}
            case GroupRecord.Emptied(_, long sinceMs) -> truth.emptySinceMs = sinceMs;
            case GroupRecord.Forgotten _ -> truth.emptySinceMs = 0;
        }
        if (isLast) {
            groups.forEach(this::demandOneOwner);
        }
    }

    private void committed(Key key, Truth truth, CommittedOffset offset) {
        int number = Integer.parseInt(offset.metadata());
        var mark = marks.get(number);
        var history = history(key);
        var owner = owner(truth, key.partition());
        if (!mark.memberId().equals(owner)) {
            throw new Violation(
                    "K",
                    name(mark.memberId()) + " committed in " + key + ", which is " + name(owner));
        }
        var before = truth.offsets.get(key.partition());
        boolean isBack =
                mark.lineage() < history.lineage
                        || (mark.lineage() == history.lineage
                                && before != null
                                && offset.offset() < before.offset());
        if (isBack) {
            throw new Violation("K", key + " went back from " + before + " to " + offset);
        }
        history.lineage = mark.lineage();
        history.lastMark = Math.max(history.lastMark, number);
        simulation.tally().commits++;
    }

    private static String name(String memberId) {
        return memberId.isEmpty() ? "nobody" : memberId;
    }

    private static String owner(Truth truth, TopicIdPartition partition) {
        for (var member : truth.members.values()) {
            if (member.grants().containsKey(partition)) {
                return member.memberId();
            }
        }
        return OUTSIDE;
    }

    private void forgotten(Key key, Truth truth) {
        var history = history(key);
        long lastMs =
                truth.offsets.values().stream()
                        .mapToLong(CommittedOffset::committedAtMs)
                        .reduce(truth.emptySinceMs, Math::max);
        boolean isExpired =
                truth.members.isEmpty()
                        && simulation.wallMs() - lastMs
                                >= simulation.plan().settings().offsetsRetentionMs();
        boolean isWanted =
                Math.max(truth.forgottenAtMark, history.forgottenAtMark) > history.lastMark;
        if (!isExpired && !isWanted && exists(key.partition())) {
            throw new Violation("K", "the offset in " + key + " is gone");
        }
        simulation.tally().forgotten++;
        history.lastMark = marks.size();
    }

    private void demandOneOwner(String group, Truth truth) {
        var owners = new HashMap<TopicIdPartition, String>();
        for (var member : truth.members.values()) {
            for (var partition : member.grants().keySet()) {
                var other = owners.put(partition, member.memberId());
                if (other != null) {
                    throw new Violation(
                            "O", partition + " is " + other + "'s and " + member.memberId() + "'s");
                }
                for (var reader : readers.getOrDefault(new Key(group, partition), List.of())) {
                    demandOwner(truth, partition, reader.place(partition).memberId());
                }
            }
        }
    }

    /// Whoever the group still counts as a member reads only what is his.
    private void demandOwner(Truth truth, TopicIdPartition partition, String memberId) {
        if (truth.members.containsKey(memberId) && !owner(truth, partition).equals(memberId)) {
            throw new Violation(
                    "O", memberId + " reads " + partition + " of " + name(owner(truth, partition)));
        }
    }

    /// A program begins to read a partition.
    ///
    /// @param start where; empty: the group never committed there
    /// @param own lineages of the offsets that this program has committed there
    /// @return the lineage of the start
    int begins(
            String group,
            String memberId,
            TopicIdPartition partition,
            OptionalLong start,
            Map<Long, Integer> own) {
        var truth = truth(group);
        var history = history(new Key(group, partition));
        if (!truth.members.containsKey(memberId) || !exists(partition)) {
            return newLineage();
        }
        demandOwner(truth, partition, memberId);
        var committed = truth.offsets.get(partition);
        if (start.isEmpty()) {
            if (committed != null) {
                throw new Violation("K", memberId + " begins anew, not at " + committed);
            }
            return newLineage();
        }
        long offset = start.getAsLong();
        if (committed != null && committed.offset() == offset) {
            return history.lineage;
        }
        int lineage = own.getOrDefault(offset, -1);
        boolean isAhead =
                lineage > history.lineage
                        || (lineage == history.lineage
                                && committed != null
                                && offset > committed.offset());
        if (!isAhead) {
            throw new Violation("K", memberId + " begins at " + offset + ", not at " + committed);
        }
        return lineage;
    }

    void reads(String group, TopicIdPartition partition, Readings reader) {
        readers.computeIfAbsent(new Key(group, partition), _ -> new ArrayList<>()).add(reader);
    }

    void readsNoMore(String group, TopicIdPartition partition, Readings reader) {
        readers.getOrDefault(new Key(group, partition), new ArrayList<>()).remove(reader);
    }

    /// Who reads a partition.
    List<Readings> readers(String group, TopicIdPartition partition) {
        return readers.getOrDefault(new Key(group, partition), List.of());
    }

    /// An offset that can be found again in the log.
    CommittedOffset mark(
            String group, String memberId, TopicIdPartition partition, long offset, int lineage) {
        marks.add(new Mark(new Key(group, partition), memberId, offset, lineage));
        return new CommittedOffset(offset, Integer.toString(marks.size() - 1), simulation.wallMs());
    }

    /// An offset that is set from outside; the coordinator has it now.
    CommittedOffset markOutside(String group, TopicIdPartition partition, long offset) {
        return mark(group, OUTSIDE, partition, offset, newLineage());
    }

    /// Somebody has the coordinator forget an offset, now.
    void forget(String group, TopicIdPartition partition) {
        history(new Key(group, partition)).forgottenAtMark = marks.size();
    }

    /// Somebody has the coordinator forget a group, now.
    void forget(String group) {
        truth(group).forgottenAtMark = marks.size();
    }

    /// A member was told that an offset is stored.
    void acknowledged(CommittedOffset offset) {
        int number = Integer.parseInt(offset.metadata());
        var key = marks.get(number).key();
        if (exists(key.partition()) && history(key).lastMark < number) {
            throw new Violation("K", offset + " in " + key + " is acknowledged, not stored");
        }
        simulation.tally().acknowledged++;
    }

    /// A program was told that the group goes on there, or later.
    void stored(String group, TopicIdPartition partition, Readings.Place place) {
        var history = history(new Key(group, partition));
        var now = truth(group).offsets.get(partition);
        boolean isThere = now != null && now.offset() == place.offset();
        boolean isBehind =
                place.lineage() > history.lineage
                        || (place.lineage() == history.lineage
                                && now != null
                                && now.offset() < place.offset());
        if (!isThere && isBehind && exists(partition)) {
            throw new Violation("K", group + " has " + now + " in " + partition + ", not " + place);
        }
    }

    /// A member was told that an offset is not stored.
    void refused(CommittedOffset offset) {
        var mark = marks.get(Integer.parseInt(offset.metadata()));
        simulation.tally().refused++;
        var member = truth(mark.key().group()).members.get(mark.memberId());
        if (member != null && member.grants().containsKey(mark.key().partition())) {
            throw new Violation(
                    "K",
                    mark.memberId() + " may not commit " + offset + " in its own " + mark.key());
        }
    }

    /// Compares what a coordinator knows with what the log says.
    void compare(List<GroupSnapshot> known, String when) {
        simulation.tally().comparisons++;
        var left = new TreeMap<>(groups);
        for (var group : known) {
            var truth = left.remove(group.name());
            var members = new TreeMap<String, MemberState>();
            group.members().forEach(each -> members.put(each.state().memberId(), each.state()));
            if (truth == null
                    || !truth.members.equals(members)
                    || !truth.offsets.equals(group.offsets())) {
                throw new Violation("M", when + ": " + group + " is not what the log says");
            }
        }
        left.values()
                .removeIf(
                        truth ->
                                truth.members.isEmpty()
                                        && truth.offsets.isEmpty()
                                        && truth.emptySinceMs == 0);
        if (!left.isEmpty()) {
            throw new Violation("M", when + ": " + left.keySet() + " are not known");
        }
    }
}
