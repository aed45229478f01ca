// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.config.TopicReplicationConfig;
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

/// Defines `__consumer_offsets`, the internal topic that stores group state and committed offsets.
/// Each group maps to one of its partitions, whose leader coordinates the group.
public final class OffsetsTopic {

    /// The topic name, the same as in Kafka.
    public static final String NAME = "__consumer_offsets";

    /// The partition count. It can never change, because it determines the partition of each group.
    /// It exceeds the node count of a cluster so that groups spread over all nodes; unused
    /// partitions cost nothing.
    public static final int PARTITIONS = 24;

    /// Small, because a new coordinator replays the partition, and the uncompacted part is mostly
    /// the active segment.
    private static final int SEGMENT_BYTES = 16 * 1024 * 1024;

    private OffsetsTopic() {}

    /// Returns the topic, or empty if it has not been created yet.
    public static Optional<TopicImage> find(ClusterImage image) {
        return image.topics().topic(NAME);
    }

    /// Returns the topic's partitions, or an empty list if it has not been created yet.
    public static List<PartitionState> partitions(ClusterImage image) {
        return find(image).<List<PartitionState>>map(TopicImage::partitions).orElse(List.of());
    }

    /// Returns the topic's replication factor or, before it exists, the one it would be created
    /// with.
    public static int replicationFactor(ClusterImage image) {
        var partitions = partitions(image);
        return partitions.isEmpty()
                ? initialReplicationFactor(image)
                : partitions.getFirst().replicationFactor();
    }

    private static int initialReplicationFactor(ClusterImage image) {
        return Math.clamp(
                image.brokers().assignable().size(),
                1,
                TopicReplicationConfig.INTERNAL_REPLICATION_FACTOR);
    }

    /// Returns the partition that stores `group`, chosen by the Murmur2 hash of the group id.
    public static TopicIdPartition partitionOf(String group, TopicImage topic) {
        int hash = Murmur2.hash(group.getBytes(StandardCharsets.UTF_8)) & Integer.MAX_VALUE;
        return new TopicIdPartition(topic.topicId(), hash % topic.partitions().size());
    }

    /// Returns the command that creates the topic.
    ///
    /// Groups must survive the loss of a node even if the first group appears while nodes are down.
    /// The replication factor is therefore based on registered brokers, not live ones, and the
    /// controller rejects the command until enough brokers are live.
    ///
    /// @param validateOnly whether only to validate the command, without creating the topic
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
