// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.Map;

/// The specification of a topic to create with [Admin].
///
/// @param name the topic name
/// @param numPartitions the number of partitions, or 0 for the cluster's default
/// @param replicationFactor the number of replicas per partition, or 0 for the default of min(3,
///   registered brokers)
/// @param configs the topic's configuration overrides, by key
/// @param replicaAssignment the node ids of each partition's replicas, starting with partition 0
///   and with the preferred leader first; empty to let the cluster place them. Both counts must be
///   0 or match it.
public record NewTopic(
        String name,
        int numPartitions,
        int replicationFactor,
        Map<String, String> configs,
        List<List<Integer>> replicaAssignment) {

    /// Creates a specification that lets the cluster place the replicas.
    public NewTopic(
            String name, int numPartitions, int replicationFactor, Map<String, String> configs) {
        this(name, numPartitions, replicationFactor, configs, List.of());
    }

    /// Returns a specification with the given partition count, the default replication factor and
    /// no configuration overrides.
    public static NewTopic of(String name, int numPartitions) {
        return new NewTopic(name, numPartitions, 0, Map.of());
    }
}
