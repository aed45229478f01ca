// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.common.TopicIdPartition;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/// All that a group's records say, but for the members of a classic one. Nothing else about a group
/// survives its coordinator.
///
/// **Invariant:** a partition is in the hands of at most one member; a record that says otherwise
/// is a defect and stops the coordinator.
public final class PersistentGroupState {

    private final SortedMap<String, MemberState> members = new TreeMap<>();
    private final SortedMap<TopicIdPartition, CommittedOffset> offsets = new TreeMap<>();
    private final Map<TopicSelector, InitialPartitionCount> initialCounts = new HashMap<>();
    private final Map<TopicIdPartition, String> owners = new HashMap<>();
    private long emptySinceMs;
    private long heapBytes;

    /// Takes a record of an earlier coordinator in. In a compacted log owners show only at its end:
    /// [#rebuildOwners] has to follow.
    void replay(GroupRecord record) {
        apply(record, _ -> {}, _ -> {});
    }

    /// Finds the owners after a replay.
    ///
    /// @throws IllegalStateException a partition has two
    void rebuildOwners() {
        owners.clear();
        members.values().forEach(this::addOwner);
    }

    /// Takes a new record in.
    ///
    /// @throws IllegalStateException a partition would have two owners
    void apply(GroupRecord record) {
        apply(record, this::removeOwner, this::addOwner);
    }

    private void apply(
            GroupRecord record, Consumer<MemberState> onRemoved, Consumer<MemberState> onSaved) {
        switch (record) {
            case GroupRecord.MemberSaved(_, var member) -> {
                var before = members.put(member.memberId(), member);
                heapBytes += GroupHeapSizes.ofMember(member) - GroupHeapSizes.ofMember(before);
                if (before != null) {
                    onRemoved.accept(before);
                }
                onSaved.accept(member);
            }
            case GroupRecord.MemberRemoved(_, var memberId) -> {
                var before = members.remove(memberId);
                heapBytes -= GroupHeapSizes.ofMember(before);
                if (before != null) {
                    onRemoved.accept(before);
                }
            }
            case GroupRecord.OffsetSaved(_, var partition, var offset) ->
                    heapBytes +=
                            GroupHeapSizes.ofOffset(offset)
                                    - GroupHeapSizes.ofOffset(offsets.put(partition, offset));
            case GroupRecord.OffsetRemoved(_, var partition) ->
                    heapBytes -= GroupHeapSizes.ofOffset(offsets.remove(partition));
            case GroupRecord.InitialCountSaved(_, var selector, var initialCount) ->
                    heapBytes +=
                            initialCounts.put(selector, initialCount) == null
                                    ? GroupHeapSizes.ofInitialCount(selector)
                                    : 0;
            case GroupRecord.InitialCountRemoved(_, var selector) ->
                    heapBytes -=
                            initialCounts.remove(selector) == null
                                    ? 0
                                    : GroupHeapSizes.ofInitialCount(selector);
            case GroupRecord.ClassicMemberSaved _,
                    GroupRecord.ClassicMemberRemoved _,
                    GroupRecord.GenerationSaved _,
                    GroupRecord.GenerationRemoved _ -> {
                // Its classic group keeps those.
            }
            case GroupRecord.GroupEmptied(_, long sinceMs) -> emptySinceMs = sinceMs;
            case GroupRecord.GroupRemoved _ -> emptySinceMs = 0;
        }
    }

    private void addOwner(MemberState member) {
        for (var partition : member.ownership().keySet()) {
            var other = owners.put(partition, member.memberId());
            if (other != null) {
                throw new IllegalStateException(
                        partition
                                + " is "
                                + other
                                + "'s and cannot be "
                                + member.memberId()
                                + "'s");
            }
        }
    }

    private void removeOwner(MemberState member) {
        owners.keySet().removeAll(member.ownership().keySet());
    }

    /// The estimated heap of the members, offsets and first sights, in bytes.
    long heapBytes() {
        return heapBytes;
    }

    /// The number of partitions that members own.
    int ownedCount() {
        return owners.size();
    }

    /// The members, by id.
    public Collection<MemberState> members() {
        return Collections.unmodifiableCollection(members.values());
    }

    /// The member with this id.
    public Optional<MemberState> member(String memberId) {
        return Optional.ofNullable(members.get(memberId));
    }

    /// Who has a partition in hands.
    public Optional<String> owner(TopicIdPartition partition) {
        return Optional.ofNullable(owners.get(partition));
    }

    /// What was committed, by partition.
    public SortedMap<TopicIdPartition, CommittedOffset> offsets() {
        return Collections.unmodifiableSortedMap(offsets);
    }

    /// What there was when the group first wanted something.
    Optional<InitialPartitionCount> initialCount(TopicSelector selector) {
        return Optional.ofNullable(initialCounts.get(selector));
    }

    /// All that the group ever wanted.
    List<TopicSelector> selectors() {
        return List.copyOf(initialCounts.keySet());
    }

    /// Whether a partition was made after the group first wanted its topic.
    boolean isCreatedAfterSubscription(String topic, TopicIdPartition partition) {
        return initialCount(TopicSelector.topic(topic))
                .filter(
                        initialCount ->
                                initialCount.includes(partition.topicId(), partition.partition()))
                .isEmpty();
    }

    /// When something last happened to a group without members: wall clock, in milliseconds.
    long idleSinceMs() {
        long lastCommitMs =
                offsets.values().stream().mapToLong(CommittedOffset::committedAtMs).max().orElse(0);
        return Math.max(emptySinceMs, lastCommitMs);
    }

    /// Returns whether the group has had members, and has at some time lost the last one.
    boolean wasEmptied() {
        return emptySinceMs != 0;
    }

    /// Whether there is nothing to remember.
    boolean hasNoState() {
        return members.isEmpty() && offsets.isEmpty() && emptySinceMs == 0;
    }
}
