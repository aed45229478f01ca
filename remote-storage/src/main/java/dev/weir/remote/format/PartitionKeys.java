// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import dev.weir.common.TopicIdPartition;

import java.util.Optional;
import java.util.UUID;

/// Builds and parses the keys of a partition's objects, which are `<formation id>/<topic
/// id>/<partition>/<kind>/<object id>`. All prefixes end with a slash.
///
/// @param formationId the random id of the cluster's first timeline. Unlike the cluster id, it
///   cannot be configured, so a cluster that is formed again never shares keys with its
///   predecessor.
public record PartitionKeys(UUID formationId, TopicIdPartition partition) {

    private static final String CHECKPOINTS = "checkpoint/";

    /// Returns the prefix of all objects of a cluster.
    public static String clusterPrefix(UUID formationId) {
        return formationId + "/";
    }

    /// Returns the prefix of all objects of a topic.
    public static String topicPrefix(UUID formationId, UUID topicId) {
        return clusterPrefix(formationId) + topicId + "/";
    }

    /// Returns the prefix of all objects of the partition.
    public String prefix() {
        return topicPrefix(formationId, partition.topicId()) + partition.partition() + "/";
    }

    /// Returns the prefix of the partition's objects of one kind.
    public String prefix(ObjectKind kind) {
        return prefix() + kind.directory();
    }

    public String key(ObjectKind kind, ObjectId id) {
        return prefix(kind) + id;
    }

    public String key(ObjectName name) {
        return key(name.kind(), name.id());
    }

    /// Returns the prefix of the partition's [checkpoints][CommitCheckpoint].
    public String checkpointPrefix() {
        return prefix() + CHECKPOINTS;
    }

    public String key(CommitCheckpoint checkpoint) {
        return checkpointPrefix() + checkpoint;
    }

    /// Parses a key. Returns empty if it is not that of a checkpoint of this partition.
    public Optional<CommitCheckpoint> parseCheckpoint(String key) {
        var prefix = checkpointPrefix();
        return key.startsWith(prefix)
                ? CommitCheckpoint.parse(key.substring(prefix.length()))
                : Optional.empty();
    }

    /// Parses a key. Returns empty unless it names a data object, page or manifest of this
    /// partition.
    public Optional<ObjectName> parse(String key) {
        var partitionPrefix = prefix();
        for (var kind : ObjectKind.values()) {
            var prefix = partitionPrefix + kind.directory();
            if (key.startsWith(prefix)) {
                return ObjectId.parse(key.substring(prefix.length()))
                        .map(id -> new ObjectName(kind, id));
            }
        }
        return Optional.empty();
    }
}
