// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.record.Murmur2;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Defines the compacted internal topic that stores a coordinator's state. Each key, such as a
/// group id, maps to one of its partitions, whose leader is the coordinator for that key.
///
/// @param partitionCount the number of partitions. It can never change, because it determines the
///   partition of each key. It should exceed the node count of a cluster so that keys spread over
///   all nodes; unused partitions cost nothing
/// @param configs the topic's configuration, apart from the cleanup policy
public record CoordinatorTopic(String name, int partitionCount, Map<String, String> configs) {

    /// Returns the topic, or empty if it has not been created yet.
    public Optional<TopicImage> find(ClusterImage image) {
        return image.topics().topic(name);
    }

    /// Returns the topic's partitions, or an empty list if it has not been created yet.
    public List<PartitionState> partitions(ClusterImage image) {
        return find(image).<List<PartitionState>>map(TopicImage::partitions).orElse(List.of());
    }

    /// Returns the topic's replication factor or, before it exists, the one it would be created
    /// with.
    public int replicationFactor(ClusterImage image) {
        var partitions = partitions(image);
        return partitions.isEmpty()
                ? initialReplicationFactor(image)
                : partitions.getFirst().replicationFactor();
    }

    /// Returns the replication factor with which an internal topic is created.
    public static int initialReplicationFactor(ClusterImage image) {
        return Math.clamp(
                image.brokers().assignable().size(),
                1,
                TopicReplicationConfig.INTERNAL_REPLICATION_FACTOR);
    }

    /// Returns the partition that stores `key`, chosen by its Murmur2 hash.
    public static TopicIdPartition partitionOf(String key, TopicImage topic) {
        return new TopicIdPartition(topic.topicId(), partitionOf(key, topic.partitions().size()));
    }

    /// Returns the index of the partition that stores `key`.
    public static int partitionOf(String key, int partitionCount) {
        return (Murmur2.hash(key.getBytes(StandardCharsets.UTF_8)) & Integer.MAX_VALUE)
                % partitionCount;
    }

    /// Returns the command that creates the topic.
    ///
    /// The state must survive the loss of a node even if the topic is created while nodes are down.
    /// The replication factor is therefore based on registered brokers, not live ones, and the
    /// controller rejects the command until enough brokers are live.
    ///
    /// @param validateOnly whether only to validate the command, without creating the topic
    public ControllerCommand createCommand(ClusterImage image, boolean validateOnly) {
        var allConfigs = new TreeMap<>(configs);
        allConfigs.put(ConfigKeys.CLEANUP_POLICY.name(), ConfigKeys.COMPACT);
        return new ControllerCommand.CreateTopic(
                UUID.randomUUID(),
                name,
                OptionalInt.of(partitionCount),
                OptionalInt.of(initialReplicationFactor(image)),
                allConfigs,
                validateOnly,
                true);
    }
}
