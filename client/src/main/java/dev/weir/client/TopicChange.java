// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.Map;

/// A change to a topic's partition count and configuration. It is applied atomically.
///
/// @param partitions the new total number of partitions, or 0 to keep the current number
/// @param setConfigs the configuration values to set, by key
/// @param removeConfigs the configuration keys to reset to their defaults
/// @param replicaAssignment the node ids of each added partition's replicas, with the preferred
///   leader first; empty to let the cluster place them
public record TopicChange(
        int partitions,
        Map<String, String> setConfigs,
        List<String> removeConfigs,
        List<List<Integer>> replicaAssignment) {

    /// Creates a change that lets the cluster place any new replicas.
    public TopicChange(int partitions, Map<String, String> setConfigs, List<String> removeConfigs) {
        this(partitions, setConfigs, removeConfigs, List.of());
    }
}
