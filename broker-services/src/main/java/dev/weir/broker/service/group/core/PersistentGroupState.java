// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/// The state of a consumer group that is rebuilt from its log records: members, partition owners,
/// and committed and pending offsets.
///
/// The members of a classic group are held separately. Nothing else about a group survives a
/// coordinator change.
///
/// **Invariant:** a partition has at most one owner. A record that violates this is a bug and stops
/// the coordinator.
public final class PersistentGroupState {

    private final SortedMap<String, MemberState> members = new TreeMap<>();
    private final SortedMap<TopicIdPartition, CommittedOffset> offsets = new TreeMap<>();
    private final SortedMap<TopicIdPartition, List<PendingOffset>> pendingOffsets = new TreeMap<>();
    private final Map<TopicSelector, InitialPartitionCount> initialCounts = new TreeMap<>();
    private final Map<TopicIdPartition, String> owners = new TreeMap<>();

    /// The number of pending offsets of each sender that has any.
    private final Map<PendingOffset.Sender, Integer> pendingCounts = new TreeMap<>();

    private long emptySinceMs;
    private long heapBytes;
    private long temporaryBytes;

    /// Applies a record that was read from the log. In a compacted log, ownership is consistent
    /// only at the end, so [#rebuildOwners] must follow the replay.
    void replay(GroupStateRecord record) {
        apply(record, _ -> {}, _ -> {});
    }

    /// Rebuilds the index of partition owners after a replay.
    ///
    /// @throws IllegalStateException if a partition has two owners
    void rebuildOwners() {
        owners.clear();
        members.values().forEach(this::addOwner);
    }

    /// Applies a new record.
    ///
    /// @throws IllegalStateException if a partition would have two owners
    void apply(GroupStateRecord record) {
        apply(record, this::removeOwner, this::addOwner);
    }

    private void apply(
            GroupStateRecord record,
            Consumer<MemberState> onRemoved,
            Consumer<MemberState> onSaved) {
        switch (record) {
            case GroupStateRecord.MemberSaved(_, var member) -> {
                var before = members.put(member.memberId(), member);
                heapBytes += GroupHeapSizes.ofMember(member) - GroupHeapSizes.ofMember(before);
                if (before != null) {
                    onRemoved.accept(before);
                }
                onSaved.accept(member);
            }
            case GroupStateRecord.MemberRemoved(_, var memberId) -> {
                var before = members.remove(memberId);
                heapBytes -= GroupHeapSizes.ofMember(before);
                if (before != null) {
                    onRemoved.accept(before);
                }
            }
            case GroupStateRecord.OffsetSaved(_, var partition, var offset) ->
                    setOffsets(partition, offset, List.of());
            case GroupStateRecord.PendingOffsetSaved(
                            _,
                            var partition,
                            var committed,
                            var pending) ->
                    setOffsets(partition, committed.orElse(null), pending);
            case GroupStateRecord.OffsetRemoved(_, var partition) ->
                    setOffsets(partition, null, List.of());
            case GroupStateRecord.InitialCountSaved(_, var selector, var initialCount) ->
                    heapBytes +=
                            initialCounts.put(selector, initialCount) == null
                                    ? GroupHeapSizes.ofInitialCount(selector)
                                    : 0;
            case GroupStateRecord.InitialCountRemoved(_, var selector) ->
                    heapBytes -=
                            initialCounts.remove(selector) == null
                                    ? 0
                                    : GroupHeapSizes.ofInitialCount(selector);
            case GroupStateRecord.ClassicMemberSaved _,
                    GroupStateRecord.ClassicMemberRemoved _,
                    GroupStateRecord.GenerationSaved _,
                    GroupStateRecord.GenerationRemoved _ -> {
                // ClassicGroup holds this state.
            }
            case GroupStateRecord.GroupEmptied(_, long sinceMs) -> emptySinceMs = sinceMs;
            case GroupStateRecord.GroupRemoved _ -> emptySinceMs = 0;
            case GroupStateRecord.Share _ ->
                    throw new IllegalStateException("not a record of a consumer group: " + record);
            case GroupStateRecord.Owned(_, var change) -> apply(change, onRemoved, onSaved);
        }
    }

    private void setOffsets(
            TopicIdPartition partition,
            @Nullable CommittedOffset committed,
            List<PendingOffset> pending) {
        var before = offsetsOf(partition);
        var after = new PartitionOffsets(committed, pending);
        if (committed == null) {
            offsets.remove(partition);
        } else {
            offsets.put(partition, committed);
        }
        if (pending.isEmpty()) {
            pendingOffsets.remove(partition);
        } else {
            pendingOffsets.put(partition, pending);
        }
        heapBytes += GroupHeapSizes.ofOffsets(after) - GroupHeapSizes.ofOffsets(before);
        temporaryBytes += GroupHeapSizes.ofTemporary(after) - GroupHeapSizes.ofTemporary(before);
        pending.forEach(each -> countPending(each.sender(), 1));
        before.pending().forEach(each -> countPending(each.sender(), -1));
    }

    private void countPending(PendingOffset.Sender sender, int change) {
        int sendersBefore = pendingCounts.size();
        pendingCounts.merge(
                sender, change, (before, more) -> before + more == 0 ? null : before + more);
        long bytes = (pendingCounts.size() - sendersBefore) * GroupHeapSizes.ofSender(sender);
        heapBytes += bytes;
        temporaryBytes += bytes;
    }

    private void addOwner(MemberState member) {
        for (var partition : member.ownership().keySet()) {
            var other = owners.put(partition, member.memberId());
            if (other != null) {
                throw new IllegalStateException(
                        "partition "
                                + partition
                                + " is owned by member "
                                + other
                                + " and cannot also be owned by "
                                + member.memberId());
            }
        }
    }

    private void removeOwner(MemberState member) {
        owners.keySet().removeAll(member.ownership().keySet());
    }

    /// Returns the estimated heap size of the members, offsets and initial partition counts, in
    /// bytes.
    long heapBytes() {
        return heapBytes;
    }

    /// Returns the part of [#heapBytes] that is needed only while transactions are open.
    long temporaryBytes() {
        return temporaryBytes;
    }

    /// Returns the number of partitions that members own.
    int ownedCount() {
        return owners.size();
    }

    /// Returns the members, sorted by id.
    public Collection<MemberState> members() {
        return Collections.unmodifiableCollection(members.values());
    }

    /// Returns the member with this id, if there is one.
    public Optional<MemberState> member(String memberId) {
        return Optional.ofNullable(members.get(memberId));
    }

    /// Returns the id of the member that owns a partition, if there is one.
    public Optional<String> owner(TopicIdPartition partition) {
        return Optional.ofNullable(owners.get(partition));
    }

    /// Returns a read-only view of the committed offsets.
    public SortedMap<TopicIdPartition, CommittedOffset> offsets() {
        return Collections.unmodifiableSortedMap(offsets);
    }

    /// Returns a read-only view of the offsets of open transactions, oldest first.
    public SortedMap<TopicIdPartition, List<PendingOffset>> pendingOffsets() {
        return Collections.unmodifiableSortedMap(pendingOffsets);
    }

    PartitionOffsets offsetsOf(TopicIdPartition partition) {
        return new PartitionOffsets(
                offsets.get(partition), pendingOffsets.getOrDefault(partition, List.of()));
    }

    boolean hasPendingOffsets(PendingOffset.Sender sender) {
        return pendingCounts.containsKey(sender);
    }

    /// Returns whether an open transaction has an offset for the partition.
    boolean isPending(TopicIdPartition partition) {
        return pendingOffsets.containsKey(partition);
    }

    /// Returns the partition count recorded when the group first subscribed to a topic or pattern.
    Optional<InitialPartitionCount> initialCount(TopicSelector selector) {
        return Optional.ofNullable(initialCounts.get(selector));
    }

    /// Returns all topics and patterns that the group has ever subscribed to.
    List<TopicSelector> selectors() {
        return List.copyOf(initialCounts.keySet());
    }

    /// Returns whether a partition was created after the group first subscribed to its topic.
    boolean isCreatedAfterSubscription(String topic, TopicIdPartition partition) {
        return initialCount(TopicSelector.topic(topic))
                .filter(
                        initialCount ->
                                initialCount.includes(partition.topicId(), partition.partition()))
                .isEmpty();
    }

    /// Returns the later of the last commit and the time at which the group became empty, in
    /// milliseconds since the Unix epoch.
    long idleSinceMs() {
        long lastCommitMs =
                offsets.values().stream().mapToLong(CommittedOffset::committedAtMs).max().orElse(0);
        return Math.max(emptySinceMs, lastCommitMs);
    }

    /// Returns whether the group has had members, and has at some time lost the last one.
    boolean wasEmptied() {
        return emptySinceMs != 0;
    }

    /// Returns whether the group has no members, no offsets and no record of having become empty.
    boolean hasNoState() {
        return members.isEmpty()
                && offsets.isEmpty()
                && pendingOffsets.isEmpty()
                && emptySinceMs == 0;
    }
}
