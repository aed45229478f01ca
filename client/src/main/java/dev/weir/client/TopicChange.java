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
/// @param allowsKeyRemapping whether partitions may be added to a compacted topic that has records.
///   Keys then map to other partitions, where a new value or a tombstone does not replace a key's
///   earlier value. Otherwise such a change is rejected with `POLICY_VIOLATION`
public record TopicChange(
        int partitions,
        Map<String, String> setConfigs,
        List<String> removeConfigs,
        List<List<Integer>> replicaAssignment,
        boolean allowsKeyRemapping) {

    /// Creates a change that does not allow the remapping of a compacted topic's keys.
    public TopicChange(
            int partitions,
            Map<String, String> setConfigs,
            List<String> removeConfigs,
            List<List<Integer>> replicaAssignment) {
        this(partitions, setConfigs, removeConfigs, replicaAssignment, false);
    }

    /// Creates a change that lets the cluster place any new replicas.
    public TopicChange(int partitions, Map<String, String> setConfigs, List<String> removeConfigs) {
        this(partitions, setConfigs, removeConfigs, List.of());
    }

    /// Returns this change with another value of [#allowsKeyRemapping()].
    public TopicChange withKeyRemapping(boolean isAllowed) {
        return new TopicChange(partitions, setConfigs, removeConfigs, replicaAssignment, isAllowed);
    }
}
