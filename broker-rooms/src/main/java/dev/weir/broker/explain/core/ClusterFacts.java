// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.name.TopicPartition;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/// Everything that the cluster as a whole is judged by. Immutable.
///
/// @param image the judging node's newest
/// @param configs of that image
/// @param hasController whether the judging node knows an active controller
/// @param ill partitions without a leader or with replicas out of sync, and since when: wall time,
///   0 if that is not known
/// @param away since when nodes do not serve, likewise
/// @param silent nodes that serve by the metadata, and did not answer
/// @param disks as their nodes told
/// @param clockDoubts by node, for people
/// @param gcOverloaded ids of the nodes that are stuck in garbage collection
/// @param groups consumer groups with members that have something unread
public record ClusterFacts(
        ClusterImage image,
        ConfigResolver configs,
        boolean hasController,
        SortedMap<TopicPartition, Long> ill,
        Map<Integer, Long> away,
        List<Integer> silent,
        List<Disk> disks,
        Map<Integer, String> clockDoubts,
        List<Integer> gcOverloaded,
        List<LateGroup> groups) {

    /// A directory with logs.
    public record Disk(int nodeId, String path, long totalBytes, long freeBytes) {}

    /// How far a group is behind.
    ///
    /// @param topic in which it is furthest behind
    /// @param behindMs age of its oldest unread record
    /// @param isFallingBehind whether that grew in the last minutes
    /// @param slowest the member that has those records; empty: nobody has
    public record LateGroup(
            String name,
            String topic,
            long behindMs,
            long unread,
            boolean isFallingBehind,
            String slowest) {}

    boolean isAway(int nodeId) {
        return image.brokers().broker(nodeId).map(broker -> broker.isFenced()).orElse(true);
    }

    int minInsync(TopicImage topic) {
        int replicas = topic.partitions().getFirst().replicas().size();
        long wanted =
                configs.forTopic(ConfigKeys.MIN_INSYNC_REPLICAS, topic.topicId(), replicas)
                        .number();
        return (int) Math.min(wanted, replicas);
    }
}
