// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicGroup;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ConsumerProtocolParser;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Charges one consumer group's estimated heap usage to its partition's [GroupMemoryBudget], and
/// decides whether there is enough memory for an event that would enlarge the group.
///
/// Not thread-safe: driven by its [Group].
final class GroupMemoryAccount {

    private final String name;
    private final GroupMemoryBudget memory;
    private final PersistentGroupState contents;
    private final ConsumerGroup consumers;
    private final ClassicGroup classic;
    private final GroupCharges lasting;

    /// The charges for [PersistentGroupState#temporaryBytes].
    private final GroupCharges temporary;

    /// The heap for the partitions of the largest subscription since the group was last empty. It
    /// is counted from admission, because the partitions are assigned later.
    private long subscribedBytes;

    /// The topics and patterns whose initial partition counts the next reconciliation will record.
    /// They are counted from admission, because one reconciliation follows many requests.
    private Set<TopicSelector> reservedSelectors = Set.of();

    private long reservedBytes;

    /// @param stateBytes the growth of members and offsets; negative if they shrink
    /// @param subscribedBytes the heap for the partitions of a new subscription
    /// @param temporaryBytes the further growth that lasts only until a transaction commits
    /// @param selectors the topics and patterns whose initial partition counts are part of
    ///   `stateBytes`
    private record Growth(
            long stateBytes,
            long subscribedBytes,
            long temporaryBytes,
            List<TopicSelector> selectors) {
        static final Growth NONE = new Growth(0, 0);

        Growth(long stateBytes, long subscribedBytes) {
            this(stateBytes, subscribedBytes, 0, List.of());
        }
    }

    GroupMemoryAccount(
            String name,
            GroupMemoryBudget memory,
            PersistentGroupState contents,
            ConsumerGroup consumers,
            ClassicGroup classic) {
        this.name = name;
        this.memory = memory;
        this.contents = contents;
        this.consumers = consumers;
        this.classic = classic;
        this.lasting = new GroupCharges(memory::add);
        this.temporary = new GroupCharges(memory::addTemporarily);
    }

    /// Returns whether the caller's share has room for what the event may add. [#update] has to
    /// follow.
    boolean admits(GroupEvent event, ResourceOwner caller, ClusterImage image) {
        var growth = growth(event, image);
        long bytes = growth.stateBytes + Math.max(0, growth.subscribedBytes - partitionBytes());
        boolean isNewGroup = bytes > 0 && lasting.totalBytes() == 0;
        if (isNewGroup) {
            bytes += GroupHeapSizes.ofGroup(name);
        }
        bytes += memory.bytesBeyondReserve(caller, growth.temporaryBytes);
        boolean isAdmitted = memory.admits(caller, bytes, isNewGroup);
        if (isAdmitted) {
            subscribedBytes = Math.max(subscribedBytes, growth.subscribedBytes);
            reserve(growth.selectors);
        }
        return isAdmitted;
    }

    /// Returns the heap size of the state that the log stores, without the part that is released
    /// when the open transactions end.
    long stateBytes() {
        long lastingBytes = contents.heapBytes() - contents.temporaryBytes();
        return lastingBytes + classic.heapBytes() + reservedBytes;
    }

    /// Returns how much an event may add to [#stateBytes] permanently. Temporary growth counts as
    /// one byte, so that a transaction of any size fits unless a limit is already reached.
    long stateGrowthBytes(GroupEvent event, ClusterImage image) {
        var growth = growth(event, image);
        return Math.max(growth.stateBytes, Long.signum(growth.temporaryBytes));
    }

    private void reserve(List<TopicSelector> selectors) {
        if (selectors.isEmpty()) {
            return;
        }
        if (reservedSelectors.isEmpty()) {
            reservedSelectors = new HashSet<>();
        }
        reservedSelectors.addAll(selectors);
        reservedBytes += initialCountBytes(selectors);
    }

    /// Returns whether there is memory for growth that no request has been admitted for.
    boolean hasRoomFor(long bytes) {
        return memory.admits(lasting.latest(), bytes, false);
    }

    /// Ends the reservations for initial partition counts. [#update] has to follow.
    void onReconciled() {
        reservedSelectors = Set.of();
        reservedBytes = 0;
    }

    /// Reserves the memory for an assignment of `count` partitions, unless it does not fit. The
    /// number can grow without any request, when partitions are created. [#update] has to follow.
    boolean tryReservePartitions(int count) {
        long bytes = (long) count * GroupHeapSizes.ASSIGNED_PARTITION_BYTES;
        boolean isAdmitted = hasRoomFor(bytes - partitionBytes());
        if (isAdmitted) {
            subscribedBytes = Math.max(subscribedBytes, bytes);
        }
        return isAdmitted;
    }

    /// Returns the owner to store with the group's records. It pays for the whole group when the
    /// next coordinator has loaded it.
    ResourceOwner owner() {
        return lasting.largest();
    }

    /// Charges the group's current size to the budget.
    ///
    /// @param hasNoState whether the group is about to be dropped
    /// @param cause the owner that has changed the size; null if no request has
    void update(boolean hasNoState, @Nullable ResourceOwner cause) {
        if (contents.members().isEmpty() && classic.isEmpty()) {
            subscribedBytes = 0;
        }
        lasting.resize(
                hasNoState
                        ? 0
                        : GroupHeapSizes.ofGroup(name)
                                + contents.heapBytes()
                                - contents.temporaryBytes()
                                + classic.heapBytes()
                                + reservedBytes
                                + partitionBytes(),
                cause);
        temporary.resize(contents.temporaryBytes(), cause);
    }

    /// Stops counting the group.
    void release() {
        lasting.resize(0, null);
        temporary.resize(0, null);
    }

    private long partitionBytes() {
        return Math.max(
                subscribedBytes,
                (long) contents.ownedCount() * GroupHeapSizes.ASSIGNED_PARTITION_BYTES);
    }

    private Growth growth(GroupEvent event, ClusterImage image) {
        return switch (event) {
            case GroupEvent.Joined joined ->
                    ofMember(
                            consumers
                                    .member(joined.stream())
                                    .or(() -> contents.member(joined.memberId()))
                                    .orElse(null),
                            GroupHeapSizes.ofMember(joined.newMemberId(), joined.instanceId()),
                            joined.subscription(),
                            image);
            case GroupEvent.Heartbeat heartbeat -> ofHeartbeat(heartbeat, image);
            case GroupEvent.Committed commit -> ofOffsets(commit.offsets());
            case GroupEvent.OffsetCommit commit -> ofOffsets(commit.offsets());
            case GroupEvent.TransactionalCommit commit -> ofPending(commit);
            case GroupEvent.AlterOffsets commit -> ofOffsets(commit.offsets());
            case GroupEvent.Classic(ClassicRequest.Join joined) ->
                    new Growth(
                            classic.growthBytes(joined),
                            partitions(topics(joined.member(), image))
                                    * GroupHeapSizes.SUBSCRIBED_PARTITION_BYTES);
            case GroupEvent.Classic(ClassicRequest.Sync synced) ->
                    new Growth(classic.growthBytes(synced.assignments()), 0);
            default -> Growth.NONE;
        };
    }

    private Growth ofHeartbeat(GroupEvent.Heartbeat heartbeat, ClusterImage image) {
        var existing = contents.member(heartbeat.memberId()).orElse(null);
        if (existing == null ? heartbeat.epoch() != 0 : heartbeat.changes().isEmpty()) {
            return Growth.NONE;
        }
        var subscription =
                existing == null
                        ? heartbeat.changes().toSubscription()
                        : heartbeat.changes().applyTo(existing.subscription());
        return ofMember(
                existing,
                GroupHeapSizes.ofMember(heartbeat.memberId(), heartbeat.instanceId()),
                subscription,
                image);
    }

    private Growth ofMember(
            @Nullable MemberState existing,
            long newMemberBytes,
            GroupSubscription subscription,
            ClusterImage image) {
        if (existing != null && existing.subscription().equals(subscription)) {
            return Growth.NONE;
        }
        long bytes =
                GroupHeapSizes.ofSubscription(subscription)
                        + (existing == null
                                ? newMemberBytes
                                : -GroupHeapSizes.ofSubscription(existing.subscription()));
        var topics = new SubscriptionResolver(image.topics()).resolve(subscription);
        var selectors = new ArrayList<TopicSelector>();
        subscription.topics().forEach(topic -> selectors.add(TopicSelector.topic(topic)));
        var pattern = TopicSelector.pattern(subscription.pattern());
        if (!subscription.pattern().isEmpty() && contents.initialCount(pattern).isEmpty()) {
            selectors.add(pattern);
            topics.stream()
                    .filter(topic -> !subscription.topics().contains(topic.name()))
                    .forEach(topic -> selectors.add(TopicSelector.topic(topic.name())));
        }
        selectors.removeIf(
                selector ->
                        contents.initialCount(selector).isPresent()
                                || reservedSelectors.contains(selector));
        return new Growth(
                bytes + initialCountBytes(selectors),
                partitions(topics.stream()) * GroupHeapSizes.ASSIGNED_PARTITION_BYTES,
                0,
                selectors);
    }

    private static long initialCountBytes(List<TopicSelector> selectors) {
        return selectors.stream().mapToLong(GroupHeapSizes::ofInitialCount).sum();
    }

    private Growth ofOffsets(Map<TopicIdPartition, CommittedOffset> offsets) {
        long bytes = 0;
        var stored = contents.offsets();
        for (var offset : offsets.entrySet()) {
            bytes +=
                    GroupHeapSizes.ofOffset(offset.getValue())
                            - GroupHeapSizes.ofOffset(stored.get(offset.getKey()));
        }
        return new Growth(bytes, 0);
    }

    private Growth ofPending(GroupEvent.TransactionalCommit commit) {
        var sender =
                new PendingOffset.Sender(
                        commit.producer().producerId(), commit.identity().memberId());
        long bytes = contents.hasPendingOffsets(sender) ? 0 : GroupHeapSizes.ofSender(sender);
        long temporaryBytes = bytes;
        for (var offset : commit.offsets().entrySet()) {
            var before = contents.offsetsOf(offset.getKey());
            var after =
                    before.withPending(
                            new PendingOffset(
                                    commit.producer(),
                                    offset.getValue(),
                                    sender.memberId(),
                                    false,
                                    false));
            bytes += GroupHeapSizes.ofOffsets(after) - GroupHeapSizes.ofOffsets(before);
            temporaryBytes +=
                    GroupHeapSizes.ofTemporary(after) - GroupHeapSizes.ofTemporary(before);
        }
        return new Growth(bytes - temporaryBytes, 0, temporaryBytes, List.of());
    }

    private static Stream<TopicImage> topics(ClassicMember member, ClusterImage image) {
        return member.protocols().stream()
                .limit(1)
                .flatMap(
                        protocol ->
                                ConsumerProtocolParser.topics(protocol.metadata())
                                        .orElse(List.of())
                                        .stream())
                .flatMap(topic -> image.topics().topic(topic).stream());
    }

    private static long partitions(Stream<TopicImage> topics) {
        return topics.mapToLong(topic -> topic.partitions().size()).sum();
    }
}
