// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;

import java.util.List;

/// A snapshot of a partition's metadata and its leader's state, from which [PartitionFindings]
/// diagnoses the partition. Immutable.
///
/// @param image the latest metadata image of the diagnosing node
/// @param topic the topic in that image
/// @param partition the partition index
/// @param configs the configuration in that image
/// @param hasController whether the diagnosing node knows of an active controller
public record PartitionFacts(
        ClusterImage image,
        TopicImage topic,
        int partition,
        ConfigResolver configs,
        boolean hasController,
        LeaderReport leader) {

    /// Returns the partition's state in the metadata.
    public PartitionState state() {
        return topic.partitions().get(partition);
    }

    boolean hasLeader() {
        return state().leader().isPresent();
    }

    /// Returns the internal address of the leader, for messages. There must be a leader.
    String leaderAddress() {
        return image.brokers()
                .broker(state().leader().orElseThrow())
                .map(broker -> broker.registration().internalEndpoint().toString())
                .orElse("an unknown address");
    }

    /// Returns the node IDs of the original replicas outside the ISR, in ascending order.
    List<Integer> outOfSync() {
        return state().originalReplicas().stream()
                .filter(node -> !state().isr().contains(node))
                .sorted()
                .toList();
    }

    /// Returns the ISR size that `acks=all` and the high watermark require: `min.insync.replicas`,
    /// capped at the replication factor.
    int effectiveMinIsr() {
        long configured = Long.parseLong(setting(ConfigKeys.MIN_INSYNC_REPLICAS).value());
        return (int) Math.min(configured, state().replicationFactor());
    }

    boolean isUnderMinIsr() {
        return state().isr().size() < effectiveMinIsr();
    }

    /// Returns the effective value of a key for the topic.
    EffectiveSetting setting(ConfigKey key) {
        var resolved = configs.forTopic(key, topic.topicId(), state().replicationFactor());
        return new EffectiveSetting(key.name(), resolved.value(), resolved.source());
    }

    /// Returns whether the leader has reported corrupt data in its log.
    boolean isLeaderCorrupt() {
        return leader instanceof LeaderReport.Available available && available.isCorrupt();
    }
}
