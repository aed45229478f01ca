// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.broker.service.coordinator.runtime.core.LogConfirmation;
import dev.weir.broker.service.coordinator.runtime.core.ReferencedTopics;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;
import dev.weir.replica.core.transaction.TransactionMessage;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The deterministic state machine for all consumer groups and share groups stored in one
/// `__consumer_offsets` partition, valid for one leader epoch. It turns events into records to
/// append and responses to send. A group id belongs to at most one of the two kinds of group.
public final class GroupCoordinatorShard
        implements CoordinatorShard<GroupCoordinatorShard.Input, GroupEffect, GroupStateRecord> {

    private final GroupCoordinatorSettings settings;
    private final GroupMemoryBudget memory;
    private final GroupDiskBudget disk = new GroupDiskBudget();
    private final TopicIdPartition partition;
    private final int leaderEpoch;
    private final LogConfirmation confirmation;
    private final SortedMap<String, Group> groups = new TreeMap<>();
    private final ShareGroupTable shareGroups;
    private final GroupTimeouts timeouts = new GroupTimeouts(groups);
    private final ReferencedTopics topicsWithOffsets = new ReferencedTopics();

    /// The groups that had members at their last reconciliation.
    private final SortedSet<String> groupsWithMembers = new TreeSet<>();

    /// The size of the groups until they are loaded and charged to [#memory].
    private long replayedBytes;

    private ClusterImage image = ClusterImage.EMPTY;
    private ConfigsImage configs = ConfigsImage.EMPTY;
    private long offsetsRetentionMs = Long.MAX_VALUE;

    private final SkipTracker skips = new SkipTracker(() -> image);

    /// The result accumulated since the last [#drain].
    private CoordinatorResult pending = new CoordinatorResult(skips);

    /// The groups that have changed since their last reconciliation. Reconciliation waits for the
    /// append in flight, so a thousand simultaneous joins cause a few assignments instead of a
    /// thousand.
    private final SortedSet<String> dirtyGroups = new TreeSet<>();

    /// Null until a transaction involves this shard.
    private @Nullable GroupTransactions transactions;

    /// An event and the id of its group.
    ///
    /// @param owner pays for the memory that the event adds to the group
    public record Input(String group, GroupEvent event, ResourceOwner owner) {

        /// Creates an input without a known owner.
        public Input(String group, GroupEvent event) {
            this(group, event, ResourceOwner.UNKNOWN);
        }

        /// Returns the input for a message from a transaction coordinator.
        public static Input of(TransactionMessage.ToParticipant message) {
            return new Input("", new GroupEvent.MessageReceived(message));
        }
    }

    /// Creates a shard without a memory limit, for a partition that no transaction coordinator
    /// knows.
    public GroupCoordinatorShard(GroupCoordinatorSettings settings) {
        this(
                settings,
                new GroupMemoryBudget(Long.MAX_VALUE),
                new TopicIdPartition(new UUID(0, 0), 0),
                0);
    }

    /// Creates a shard.
    ///
    /// @param memory the budget of the partition
    /// @param partition the shard's partition, under which it takes part in transactions
    /// @param leaderEpoch the epoch in which this node leads that partition
    public GroupCoordinatorShard(
            GroupCoordinatorSettings settings,
            GroupMemoryBudget memory,
            TopicIdPartition partition,
            int leaderEpoch) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.confirmation = new LogConfirmation(partition, leaderEpoch);
        this.memory = memory;
        this.settings = settings;
        this.shareGroups =
                new ShareGroupTable(memory, disk, () -> pending, () -> image, leaderEpoch);
    }

    @Override
    public void replay(GroupStateRecord record) {
        switch (record) {
            case GroupStateRecord.Share share ->
                    replayedBytes += shareGroups.replay(share, ResourceOwner.UNKNOWN);
            case GroupStateRecord.Owned(var owner, GroupStateRecord.Share share) ->
                    replayedBytes += shareGroups.replay(share, owner);
            default -> replayConsumerGroup(record);
        }
    }

    private void replayConsumerGroup(GroupStateRecord record) {
        var group = group(record.group());
        replayedBytes -= group.replayedBytes();
        group.replay(record);
        replayedBytes += group.replayedBytes();
        trackTopic(record);
        if (group.isBlank()) {
            // The log may hold any number of deleted groups until it is compacted.
            groups.remove(record.group());
        }
    }

    private void trackTopic(GroupStateRecord record) {
        switch (record) {
            case GroupStateRecord.Owned(_, var change) -> trackTopic(change);
            case GroupStateRecord.OffsetSaved(_, var id, _) -> topicsWithOffsets.add(id);
            case GroupStateRecord.PendingOffsetSaved(_, var id, _, _) -> topicsWithOffsets.add(id);
            default -> {}
        }
    }

    @Override
    public long usedBytes() {
        return replayedBytes + memory.usedBytes();
    }

    /// Removes and returns the movements of committed offsets since the last call.
    public List<SkipTracker.Advance> takeAdvances() {
        return skips.takeAdvances();
    }

    /// Returns the memory of the groups and its largest owners.
    public ResourceUsage usage() {
        return memory.usage();
    }

    @Override
    public void onReplayed(int lastEpoch) {
        confirmation.onReplayed(lastEpoch);
    }

    /// Releases the memory of all groups. The shard must not be used afterwards.
    @Override
    public void close() {
        groups.values().forEach(Group::release);
        groups.clear();
        shareGroups.close();
    }

    @Override
    public void onLoaded(ClusterImage current, CoordinatorTimestamp time) {
        configs = current.configs();
        replayedBytes = 0;
        memory.updateLimit(partition.partition(), current);
        groups.values().removeIf(group -> group.hasNoState());
        groups.values().forEach(group -> group.onLoaded(time, pending));
        dirtyGroups.addAll(groups.keySet());
        onMetadataChanged(current, time);
        shareGroups.onLoaded(time);
        if (groups.values().stream().anyMatch(Group::hasPendingOffsets)) {
            transactions(time).recover(groups, time);
        }
    }

    /// Returns snapshots of all consumer groups, sorted by name.
    public List<GroupSnapshot> groups() {
        return groups(_ -> true, group -> group);
    }

    /// Returns a summary of each group with a selected name, sorted by name. Only one snapshot
    /// exists at a time, because it is a copy of its group.
    public <T> List<T> groups(Predicate<String> isSelected, Function<GroupSnapshot, T> summarize) {
        return groups.entrySet().stream()
                .filter(entry -> isSelected.test(entry.getKey()))
                .map(entry -> summarize.apply(entry.getValue().snapshot(image)))
                .toList();
    }

    /// Like [#groups(Predicate, Function)], for the share groups.
    public <T> List<T> shareGroups(
            Predicate<String> isSelected, Function<ShareGroupSnapshot, T> summarize) {
        return shareGroups.summarize(isSelected, summarize);
    }

    @Override
    public void setDiskShare(DiskReserveShare share) {
        disk.setShare(share);
    }

    @Override
    public void handle(Input input, CoordinatorTimestamp time) {
        if (input.event() instanceof GroupEvent.Share request) {
            applyToShareGroup(input, request, time);
        } else if (input.event() instanceof GroupEvent.DeleteGroup(long callId)
                && shareGroups.contains(input.group())) {
            shareGroups.delete(input.group(), callId, input.owner(), time);
        } else if (transactions != null
                || input.event() instanceof GroupEvent.TransactionalCommit
                || input.event() instanceof GroupEvent.MessageReceived) {
            transactions(time).handle(input, time);
        } else {
            apply(input, time);
        }
    }

    @Override
    public void onEventWhileLoading(Input input, ClusterImage current, CoordinatorTimestamp time) {
        if (input.event() instanceof GroupEvent.MessageReceived(TransactionMessage.Outcomes sent)) {
            transactions(time).onOutcomesWhileLoading(sent, current, time);
        }
    }

    private GroupTransactions transactions(CoordinatorTimestamp time) {
        if (transactions == null) {
            transactions = new GroupTransactions(partition, leaderEpoch, new ShardGroups(), time);
        }
        return transactions;
    }

    private void applyToShareGroup(
            Input input, GroupEvent.Share request, CoordinatorTimestamp time) {
        var consumerGroup = groups.get(input.group());
        if (consumerGroup == null || consumerGroup.hasNoState()) {
            shareGroups.handle(input.group(), request, input.owner(), time);
        } else {
            pending.addEffect(
                    new GroupEffect.StatusResponse(
                            request.callId(), Optional.of(GroupError.GROUP_TYPE_MISMATCH)));
        }
    }

    private void apply(Input input, CoordinatorTimestamp time) {
        var name = input.group();
        boolean isNew = !groups.containsKey(name);
        var group = group(name);
        if (shareGroups.contains(name) && Group.canCreateGroup(input.event())) {
            group.rejectForType(input.event(), time, pending);
        } else if (disk.admits(group, input, image)) {
            disk.charge(
                    group,
                    input.owner(),
                    pending,
                    () -> group.handle(input.event(), input.owner(), time, image, pending));
        } else {
            group.rejectForDisk(input.event(), time, pending);
        }
        if (isNew && group.isBlank()) {
            groups.remove(name);
        } else {
            dirtyGroups.add(name);
        }
    }

    @Override
    public boolean isDisconnect(Input input) {
        return input.event() instanceof GroupEvent.Disconnected
                || input.event() instanceof GroupEvent.Classic(ClassicRequest.ConnectionClosed _);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // An unchanged part of the image keeps its identity.
    public void onMetadataChanged(ClusterImage current, CoordinatorTimestamp time) {
        // ACLs determine which topics a member's pattern matches.
        boolean topicsChanged =
                current.topics() != image.topics()
                        || current.security().acls() != image.security().acls();
        boolean brokersChanged = !current.brokers().equals(image.brokers());
        if (topicsChanged || brokersChanged) {
            memory.updateLimit(partition.partition(), current);
        }
        if (brokersChanged) {
            var incarnations = unfencedIncarnations(current);
            dirtyGroups.addAll(groupsWithMembers);
            dirtyGroups.forEach(name -> group(name).onBrokersChanged(incarnations, time));
        }
        var previous = image;
        image = current;
        shareGroups.onMetadataChanged(previous, time);
        configs = current.configs();
        long retentionMs = settings.effectiveOffsetsRetentionMs(current);
        if (retentionMs != offsetsRetentionMs) {
            offsetsRetentionMs = retentionMs;
            timeouts.onChanged(groups.keySet());
        }
        confirmation.onMetadataChanged(current);
        if (topicsChanged) {
            dirtyGroups.addAll(
                    topicsWithOffsets.removeDeleted(current) ? groups.keySet() : groupsWithMembers);
            dirtyGroups.forEach(name -> group(name).onTopicsChanged());
        }
    }

    /// Returns the incarnation ids of the nodes that can have clients.
    static Set<UUID> unfencedIncarnations(ClusterImage image) {
        return image.brokers().all().stream()
                .filter(broker -> !broker.isFenced())
                .map(BrokerState::incarnation)
                .collect(Collectors.toSet());
    }

    /// Expires members and offsets whose timeouts have passed.
    @Override
    public void tick(CoordinatorTimestamp time) {
        shareGroups.tick(time);
        if (transactions != null) {
            transactions.tick(time);
        }
        timeouts.onChanged(dirtyGroups);
        for (var name : timeouts.due(time)) {
            var group = group(name);
            change(group, () -> group.expire(time, pending));
            dirtyGroups.add(name);
        }
    }

    /// Returns the monotonic time at which the next deadline of a member or transaction needs a
    /// [#tick], or [Long#MAX_VALUE] if there is none.
    @Override
    public long deadlineMs() {
        long deadlineMs = transactions == null ? MemberSession.NEVER : transactions.deadlineMs();
        timeouts.onChanged(dirtyGroups);
        return Math.min(deadlineMs, Math.min(timeouts.deadlineMs(), shareGroups.deadlineMs()));
    }

    /// Runs a change of a group that no request causes directly.
    private void change(Group group, Runnable change) {
        disk.charge(group, null, pending, change);
    }

    private Group group(String name) {
        return groups.computeIfAbsent(
                name,
                _ ->
                        new Group(
                                name,
                                settings,
                                () -> GroupConfig.of(name, configs, settings),
                                () -> offsetsRetentionMs,
                                memory));
    }

    @Override
    public Result<GroupEffect, GroupStateRecord> drain(CoordinatorTimestamp time) {
        for (var name : dirtyGroups) {
            var group = group(name);
            change(group, () -> group.reconcile(image, time, pending));
            if (group.hasMembers()) {
                groupsWithMembers.add(name);
            } else {
                groupsWithMembers.remove(name);
            }
            if (group.hasNoState()) {
                groups.remove(name);
            } else if (transactions != null && group.hasPendingOffsets()) {
                transactions.onReconciled(group, time);
            }
        }
        if (!dirtyGroups.isEmpty()) {
            var changed = List.copyOf(dirtyGroups);
            timeouts.onChanged(changed);
            // Sessions and revocations start when their responses are sent.
            pending.afterCommit(_ -> timeouts.onChanged(changed));
            pending.records().forEach(this::trackTopic);
            dirtyGroups.clear();
        }
        shareGroups.drain(time);
        var result = pending;
        pending = new CoordinatorResult(skips);
        result.addOwners(this::ownerOf);
        return result;
    }

    @Override
    public List<GroupEffect> takeImmediateEffects() {
        return transactions == null ? List.of() : transactions.takeImmediateEffects();
    }

    private ResourceOwner ownerOf(String name) {
        var group = groups.get(name);
        return group == null ? shareGroups.ownerOf(name) : group.owner();
    }

    private final class ShardGroups implements GroupTransactions.Groups {

        @Override
        public @Nullable Group find(String name) {
            return groups.get(name);
        }

        @Override
        public void apply(Input input, CoordinatorTimestamp time) {
            GroupCoordinatorShard.this.apply(input, time);
        }

        @Override
        public void endTransaction(
                String name, long producerId, boolean isCommit, CoordinatorTimestamp time) {
            var group = group(name);
            change(
                    group,
                    () ->
                            group.endTransaction(
                                    producerId, isCommit, image, time.wallMs(), pending));
            dirtyGroups.add(name);
        }

        @Override
        public ClusterImage image() {
            return image;
        }

        @Override
        public boolean mayHaveLostRecords() {
            return confirmation.mayHaveLostRecords(image);
        }

        @Override
        public CoordinatorResult result() {
            return pending;
        }
    }
}
