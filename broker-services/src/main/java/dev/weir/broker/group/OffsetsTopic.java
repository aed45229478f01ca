// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.record.Murmur2;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// The topic in which groups are written down. Each group is in one partition of it, whose leader
/// coordinates the group.
public final class OffsetsTopic {

    /// The name, Kafka's.
    public static final String NAME = "__consumer_offsets";

    /// Fixed for good: which partition a group is in depends on it. Enough to spread groups over
    /// more nodes than a cluster has; unused ones cost nothing.
    public static final int PARTITIONS = 24;

    private static final int TARGET_REPLICATION_FACTOR = 3;

    /// A new coordinator reads the partition, and what is not compacted yet is mostly the last
    /// segment.
    private static final int SEGMENT_BYTES = 16 * 1024 * 1024;

    private OffsetsTopic() {}

    /// The topic, once it exists.
    public static Optional<TopicImage> find(ClusterImage image) {
        return image.topics().topic(NAME);
    }

    /// Its partitions; none before it exists.
    public static List<PartitionState> partitions(ClusterImage image) {
        return find(image).<List<PartitionState>>map(TopicImage::partitions).orElse(List.of());
    }

    /// Returns the topic's replication factor or, before it exists, the one it would be created
    /// with.
    public static int replicationFactor(ClusterImage image) {
        var partitions = partitions(image);
        return partitions.isEmpty()
                ? initialReplicationFactor(image)
                : partitions.getFirst().replicas().size();
    }

    private static int initialReplicationFactor(ClusterImage image) {
        return Math.clamp(image.brokers().all().size(), 1, TARGET_REPLICATION_FACTOR);
    }

    /// Where a group is written down.
    public static TopicIdPartition partitionOf(String group, TopicImage topic) {
        int hash = Murmur2.hash(group.getBytes(StandardCharsets.UTF_8)) & Integer.MAX_VALUE;
        return new TopicIdPartition(topic.topicId(), hash % topic.partitions().size());
    }

    /// Creates the topic. Groups must outlive a node even if the first of them comes while some are
    /// down, so replicas are counted by registered brokers, not by live ones: until enough live,
    /// the controller refuses.
    ///
    /// @param validateOnly whether to change nothing, and only to hear what would be
    public static ControllerCommand createCommand(ClusterImage image, boolean validateOnly) {
        var configs = new TreeMap<String, String>();
        configs.put(ConfigKeys.CLEANUP_POLICY.name(), ConfigKeys.COMPACT);
        configs.put(ConfigKeys.SEGMENT_BYTES.name(), Integer.toString(SEGMENT_BYTES));
        return new ControllerCommand.CreateTopic(
                UUID.randomUUID(),
                NAME,
                OptionalInt.of(PARTITIONS),
                OptionalInt.of(initialReplicationFactor(image)),
                configs,
                validateOnly,
                true);
    }
}
