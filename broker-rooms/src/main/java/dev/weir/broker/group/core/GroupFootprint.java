// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.classic.core.ClassicGroup;
import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.classic.core.ConsumerWork;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Counts one group in the node's [GroupMemory], and decides whether an event may make it grow.
///
/// **Ownership:** not thread-safe; its [Group] drives it.
final class GroupFootprint {

    private final String name;
    private final GroupMemory memory;
    private final GroupContents contents;
    private final ConsumerGroup consumers;
    private final ClassicGroup classic;

    /// The heap for the partitions of the largest subscription since the group was last empty. It
    /// is counted from admission, because the partitions are assigned later.
    private long subscribedBytes;

    private long countedBytes;

    /// @param stateBytes by which members and offsets grow; negative if they shrink
    /// @param subscribedBytes the heap for the partitions of a new subscription
    private record Growth(long stateBytes, long subscribedBytes) {
        static final Growth NONE = new Growth(0, 0);
    }

    GroupFootprint(
            String name,
            GroupMemory memory,
            GroupContents contents,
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
        boolean isAdmitted = memory.admits(bytes, countedBytes == 0);
        if (isAdmitted) {
            subscribedBytes = Math.max(subscribedBytes, growth.subscribedBytes);
        }
        return isAdmitted;
    }

    /// Counts the group as it is now.
    ///
    /// @param isVoid whether the group is about to be dropped
    void update(boolean isVoid) {
        if (contents.members().isEmpty() && classic.isEmpty()) {
            subscribedBytes = 0;
        }
        count(
                isVoid
                        ? 0
                        : HeapSizes.ofGroup(name)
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
                subscribedBytes, (long) contents.ownedCount() * HeapSizes.ASSIGNED_PARTITION_BYTES);
    }

    private Growth growth(GroupEvent event, ClusterImage image) {
        return switch (event) {
            case GroupEvent.Joined joined ->
                    ofMember(
                            consumers
                                    .member(joined.stream())
                                    .or(() -> contents.member(joined.memberId()))
                                    .orElse(null),
                            HeapSizes.ofMember(joined.newMemberId(), joined.instanceId()),
                            joined.subscription(),
                            image);
            case GroupEvent.Beat beat -> ofHeartbeat(beat, image);
            case GroupEvent.Committed commit -> ofOffsets(commit.offsets());
            case GroupEvent.Progressed commit -> ofOffsets(commit.offsets());
            case GroupEvent.OffsetsSet commit -> ofOffsets(commit.offsets());
            case GroupEvent.Classic(ClassicEvent.Joined joined) ->
                    new Growth(
                            classic.growthBytes(joined),
                            partitions(topics(joined.member(), image))
                                    * HeapSizes.SUBSCRIBED_PARTITION_BYTES);
            case GroupEvent.Classic(ClassicEvent.Synced synced) ->
                    new Growth(classic.growthBytes(synced), 0);
            default -> Growth.NONE;
        };
    }

    private Growth ofHeartbeat(GroupEvent.Beat beat, ClusterImage image) {
        var known = contents.member(beat.memberId()).orElse(null);
        if (known == null ? beat.epoch() != 0 : beat.changes().isEmpty()) {
            return Growth.NONE;
        }
        var subscription =
                known == null
                        ? beat.changes().fromNothing()
                        : beat.changes().on(known.subscription());
        return ofMember(
                known, HeapSizes.ofMember(beat.memberId(), beat.instanceId()), subscription, image);
    }

    private Growth ofMember(
            @Nullable MemberState known,
            long newMemberBytes,
            GroupSubscription subscription,
            ClusterImage image) {
        if (known != null && known.subscription().equals(subscription)) {
            return Growth.NONE;
        }
        long bytes =
                HeapSizes.ofSubscription(subscription)
                        + (known == null
                                ? newMemberBytes
                                : -HeapSizes.ofSubscription(known.subscription()));
        var wishes =
                Stream.concat(
                        subscription.topics().stream().map(Wish::topic),
                        Stream.of(subscription.pattern())
                                .filter(pattern -> !pattern.isEmpty())
                                .map(Wish::pattern));
        bytes +=
                wishes.filter(wish -> contents.sight(wish).isEmpty())
                        .mapToLong(HeapSizes::ofSight)
                        .sum();
        var topics = new SubscribedTopics(image.topics()).of(subscription);
        return new Growth(bytes, partitions(topics.stream()) * HeapSizes.ASSIGNED_PARTITION_BYTES);
    }

    private Growth ofOffsets(Map<TopicIdPartition, CommittedOffset> offsets) {
        long bytes = 0;
        var stored = contents.offsets();
        for (var offset : offsets.entrySet()) {
            bytes +=
                    HeapSizes.ofOffset(offset.getValue())
                            - HeapSizes.ofOffset(stored.get(offset.getKey()));
        }
        return new Growth(bytes, 0);
    }

    private static Stream<TopicImage> topics(ClassicMember member, ClusterImage image) {
        return member.protocols().stream()
                .limit(1)
                .flatMap(
                        protocol ->
                                ConsumerWork.topics(protocol.metadata()).orElse(List.of()).stream())
                .flatMap(topic -> image.topics().topic(topic).stream());
    }

    private static long partitions(Stream<TopicImage> topics) {
        return topics.mapToLong(topic -> topic.partitions().size()).sum();
    }
}
