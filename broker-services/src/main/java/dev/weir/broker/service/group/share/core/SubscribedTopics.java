// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Counts;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Limit;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Totals;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.core.fetch.IsolationLevel;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/// The topics that a share group has subscribed to or has offsets for, and their partitions.
///
/// A topic's entry belongs to its name and outlives both the subscription and the topic. Partitions
/// belong to a topic id. They are created when a session first asks for records of the topic.
///
/// Not thread-safe.
final class SubscribedTopics {

    private static final class Subscription {
        ShareRecord.Topic stored;

        /// Null while no topic has this name.
        @Nullable TopicImage image;

        final SortedMap<Integer, SharePartition> partitions = new TreeMap<>();

        /// Whether some partitions could not be created at the last demand.
        boolean lacksMemory;

        Subscription(ShareRecord.Topic stored) {
            this.stored = stored;
        }
    }

    private final ShareContext context;
    private final SortedMap<String, Subscription> byName = new TreeMap<>();
    private final SortedMap<UUID, Subscription> byId = new TreeMap<>();

    SubscribedTopics(ShareContext context) {
        this.context = context;
    }

    /// Returns how many available records each partition aims for: about 8,192 in the group.
    int readAhead() {
        return Math.clamp(8_192 / Math.max(1, context.partitionCount), 16, 2_048);
    }

    @Nullable SharePartition find(TopicIdPartition id) {
        var topic = byId.get(id.topicId());
        return topic == null ? null : topic.partitions.get(id.partition());
    }

    void restoreTopic(ShareRecord.Topic stored) {
        var topic = new Subscription(stored);
        byName.put(stored.name(), topic);
        context.host.chargeState(ShareSizes.onHeap(stored));
        refresh(topic);
    }

    /// Restores a partition after all topics, or erases its header if its topic was deleted.
    void restorePartition(ShareRecord.Header header) {
        var id = header.partition();
        if (byId.containsKey(id.topicId())
                && context.host.image().topics().partition(id).isPresent()) {
            put(header);
        } else {
            context.writeTombstone(header.key());
        }
    }

    private SharePartition put(ShareRecord.Header header) {
        var id = header.partition();
        var topic = Objects.requireNonNull(byId.get(id.topicId()));
        var partition = new SharePartition(context, header, () -> topic.stored);
        partition.updateLeader(context.host.image().topics().partition(id).orElseThrow());
        partition.markDirty();
        if (topic.partitions.put(id.partition(), partition) == null) {
            context.partitionCount++;
            context.host.chargeState(ShareSizes.PARTITION_BYTES);
        }
        return partition;
    }

    /// Returns the heap that [#subscribe] would add.
    long growthBytes(Collection<String> names) {
        return names.stream()
                .filter(name -> !byName.containsKey(name))
                .mapToLong(ShareSizes::ofTopic)
                .sum();
    }

    /// Stores the current state of the topics that are new to the group, and returns whether there
    /// were any.
    boolean subscribe(Collection<String> names) {
        var added = names.stream().filter(name -> !byName.containsKey(name)).toList();
        for (var name : added) {
            var image = context.host.image().topics().topic(name);
            int partitions = image.map(found -> found.partitions().size()).orElse(0);
            var stored =
                    new ShareRecord.Topic(
                            name, image.map(TopicImage::topicId), partitions, false, false);
            context.host.write(stored);
            context.host.keepOrder();
            restoreTopic(stored);
        }
        return !added.isEmpty();
    }

    /// Returns the partitions that a demand selects, and has them read ahead.
    List<SharePartition> want(ShareDemand demand, boolean isKafka) {
        var selected = new ArrayList<SharePartition>();
        if (demand.maxRecords() == 0) {
            return selected;
        }
        for (var topicId : demand.topics()) {
            selected.addAll(start(topicId, isKafka).values());
        }
        UUID lastTopicId = null;
        for (var id : demand.partitions()) {
            if (!id.topicId().equals(lastTopicId)) {
                lastTopicId = id.topicId();
                start(lastTopicId, isKafka);
            }
            var partition = find(id);
            if (partition != null && !demand.topics().contains(id.topicId())) {
                selected.add(partition);
            }
        }
        selected.forEach(partition -> partition.want(demand.maxRecords()));
        return selected;
    }

    /// Creates all missing partitions of a topic, so that `latest` means the same time in each.
    private Map<Integer, SharePartition> start(UUID topicId, boolean isKafka) {
        var topic = byId.get(topicId);
        if (topic == null) {
            return Map.of();
        }
        var stored = topic.stored;
        if (!stored.isStarted()) {
            topic.stored =
                    new ShareRecord.Topic(
                            stored.name(),
                            stored.initialId(),
                            stored.initialPartitions(),
                            true,
                            isKafka);
            context.host.write(topic.stored);
        }
        int count = Objects.requireNonNull(topic.image).partitions().size();
        for (int i = 0; topic.partitions.size() < count; i++) {
            if (!topic.partitions.containsKey(i)) {
                if (!context.host.admitsPartition(ShareSizes.PARTITION_BYTES)) {
                    break;
                }
                var id = new TopicIdPartition(topicId, i);
                put(ShareRecord.Header.startingAt(id, 0, SharePartition.NO_POSITION, -1)).want(0);
            }
        }
        topic.lacksMemory = topic.partitions.size() < count;
        return topic.partitions;
    }

    /// Restarts an existing partition of a subscribed topic at an offset.
    void reset(TopicIdPartition id, long offset) {
        var old = find(id);
        int leaderEpoch = context.host.image().topics().partition(id).orElseThrow().leaderEpoch();
        var header =
                ShareRecord.Header.startingAt(
                        id, old == null ? 0 : old.stateEpoch + 1, offset, leaderEpoch);
        context.host.write(header);
        if (old != null) {
            old.discard();
        }
        put(header);
    }

    /// Deletes the entry and the partitions of a topic, if the group has them.
    void delete(UUID topicId) {
        var topic = byId.get(topicId);
        if (topic != null) {
            deleteEntry(topic);
        }
    }

    void deleteAll() {
        List.copyOf(byName.values()).forEach(this::deleteEntry);
    }

    private void deleteEntry(Subscription topic) {
        deletePartitions(topic);
        byName.remove(topic.stored.name());
        context.writeTombstone(topic.stored.key());
        context.host.keepOrder();
        context.host.chargeState(-ShareSizes.onHeap(topic.stored));
    }

    private void deletePartitions(Subscription topic) {
        for (var partition : topic.partitions.values()) {
            context.writeTombstone(new ShareRecord.Key.OfHeader(partition.id));
            partition.discard();
            context.partitionCount--;
            context.host.chargeState(-ShareSizes.PARTITION_BYTES);
        }
        topic.partitions.clear();
        if (topic.image != null) {
            byId.remove(topic.image.topicId());
        }
    }

    /// Applies the latest topic metadata, and returns whether partitions may have to be started.
    boolean onTopicsChanged() {
        boolean hasNewPartitions = false;
        for (var topic : byName.values()) {
            hasNewPartitions |= refresh(topic);
        }
        return hasNewPartitions;
    }

    @SuppressWarnings("ReferenceEquality") // An unchanged part of the image keeps its identity.
    private boolean refresh(Subscription topic) {
        var previous = topic.image;
        var current = context.host.image().topics().topic(topic.stored.name()).orElse(null);
        if (current == previous) {
            return false;
        }
        if (previous != null
                && (current == null || !current.topicId().equals(previous.topicId()))) {
            deletePartitions(topic);
        }
        topic.image = current;
        if (current == null) {
            return false;
        }
        byId.put(current.topicId(), topic);
        for (var partition : topic.partitions.values()) {
            partition.updateLeader(current.partitions().get(partition.id.partition()));
        }
        return topic.partitions.size() < current.partitions().size();
    }

    void onConfigChanged(ShareGroupConfig previous) {
        forEachPartition(partition -> partition.onConfigChanged(previous));
    }

    void forEachPartition(Consumer<SharePartition> action) {
        for (var topic : byName.values()) {
            topic.partitions.values().forEach(action);
        }
    }

    Map<String, IsolationLevel> isolationByName() {
        var levels = new TreeMap<String, IsolationLevel>();
        byName.forEach(
                (name, topic) ->
                        levels.put(
                                name, context.config.isolation(topic.stored.hasKafkaDefaults())));
        return levels;
    }

    List<ShareGroupSnapshot.PartitionState> snapshot() {
        var states = new ArrayList<ShareGroupSnapshot.PartitionState>();
        for (var topic : byName.values()) {
            var image = topic.image;
            for (int i = 0; image != null && i < image.partitions().size(); i++) {
                var partition = topic.partitions.get(i);
                states.add(
                        partition == null
                                ? notStarted(topic, new TopicIdPartition(image.topicId(), i))
                                : partition.snapshot());
            }
        }
        return List.copyOf(states);
    }

    /// Returns the partitions that have state, and each topic's first one that lacks memory for it.
    List<ShareGroupSnapshot.PartitionState> summary() {
        var states = new ArrayList<ShareGroupSnapshot.PartitionState>();
        for (var topic : byName.values()) {
            var byNumber = new TreeMap<Integer, ShareGroupSnapshot.PartitionState>();
            topic.partitions.forEach((number, each) -> byNumber.put(number, each.snapshot()));
            int missing = 0;
            while (byNumber.containsKey(missing)) {
                missing++;
            }
            var image = topic.image;
            if (topic.lacksMemory && image != null && missing < image.partitions().size()) {
                byNumber.put(
                        missing, notStarted(topic, new TopicIdPartition(image.topicId(), missing)));
            }
            states.addAll(byNumber.values());
        }
        return List.copyOf(states);
    }

    private static ShareGroupSnapshot.PartitionState notStarted(
            Subscription topic, TopicIdPartition id) {
        return new ShareGroupSnapshot.PartitionState(
                topic.stored.name(),
                id,
                SharePartition.NO_POSITION,
                SharePartition.NO_POSITION,
                new Counts(0, 0, 0, 0, 0),
                new Totals(0, 0, 0, 0, 0),
                topic.lacksMemory ? Limit.MEMORY : Limit.NONE,
                "",
                "",
                0,
                0,
                ShareGroupSnapshot.Failing.NONE);
    }
}
