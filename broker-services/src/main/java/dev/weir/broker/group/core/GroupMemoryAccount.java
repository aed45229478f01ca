// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicGroup;
import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.broker.group.classic.core.ConsumerProtocolParser;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Charges one consumer group's estimated heap usage to the node's [GroupMemoryBudget], and decides
/// whether there is enough memory for an event that would enlarge the group.
///
/// Not thread-safe: driven by its [Group].
final class GroupMemoryAccount {

    private final String name;
    private final GroupMemoryBudget memory;
    private final PersistentGroupState contents;
    private final ConsumerGroup consumers;
    private final ClassicGroup classic;

    /// The heap for the partitions of the largest subscription since the group was last empty. It
    /// is counted from admission, because the partitions are assigned later.
    private long subscribedBytes;

    private long countedBytes;

    /// @param stateBytes the growth of members and offsets; negative if they shrink
    /// @param subscribedBytes the heap for the partitions of a new subscription
    private record Growth(long stateBytes, long subscribedBytes) {
        static final Growth NONE = new Growth(0, 0);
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
    }

    /// Returns whether there is memory for what the event may add. [#update] has to follow.
    boolean admits(GroupEvent event, ClusterImage image) {
        var growth = growth(event, image);
        long bytes = growth.stateBytes + Math.max(0, growth.subscribedBytes - partitionBytes());
        boolean isAdmitted =
                isTemporary(event)
                        ? memory.admitsTemporarily(bytes)
                        : memory.admits(bytes, countedBytes == 0);
        if (isAdmitted) {
            subscribedBytes = Math.max(subscribedBytes, growth.subscribedBytes);
        }
        return isAdmitted;
    }

    /// Charges the group's current size to the budget.
    ///
    /// @param hasNoState whether the group is about to be dropped
    void update(boolean hasNoState) {
        if (contents.members().isEmpty() && classic.isEmpty()) {
            subscribedBytes = 0;
        }
        count(
                hasNoState
                        ? 0
                        : GroupHeapSizes.ofGroup(name)
                                + contents.heapBytes()
                                + classic.heapBytes()
                                + partitionBytes());
    }

    /// Stops counting the group.
    void release() {
        count(0);
    }

    private void count(long bytes) {
        memory.add(bytes - countedBytes);
        countedBytes = bytes;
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
                    new Growth(classic.growthBytes(synced), 0);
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
        var selectors =
                Stream.concat(
                        subscription.topics().stream().map(TopicSelector::topic),
                        Stream.of(subscription.pattern())
                                .filter(pattern -> !pattern.isEmpty())
                                .map(TopicSelector::pattern));
        bytes +=
                selectors
                        .filter(selector -> contents.initialCount(selector).isEmpty())
                        .mapToLong(GroupHeapSizes::ofInitialCount)
                        .sum();
        var topics = new SubscriptionResolver(image.topics()).resolve(subscription);
        return new Growth(
                bytes, partitions(topics.stream()) * GroupHeapSizes.ASSIGNED_PARTITION_BYTES);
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
        long bytes = 0;
        var stored = contents.pendingOffsets();
        for (var offset : commit.offsets().entrySet()) {
            bytes +=
                    GroupHeapSizes.ofPending(offset.getValue(), commit.identity().memberId())
                            - GroupHeapSizes.ofPending(stored.get(offset.getKey()));
        }
        return new Growth(bytes, 0);
    }

    /// Returns whether the event adds only pending offsets that will replace committed ones.
    private boolean isTemporary(GroupEvent event) {
        return event instanceof GroupEvent.TransactionalCommit commit
                && contents.offsets().keySet().containsAll(commit.offsets().keySet());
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
