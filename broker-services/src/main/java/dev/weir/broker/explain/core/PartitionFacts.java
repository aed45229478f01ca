// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.metadata.config.ConfigKey;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;

import java.util.List;

/// Everything that a partition is judged by, as it was at one moment. Immutable.
///
/// @param image the judging node's newest
/// @param topic of that image
/// @param partition number in the topic
/// @param configs of that image
/// @param hasController whether the judging node knows an active controller
public record PartitionFacts(
        ClusterImage image,
        TopicImage topic,
        int partition,
        ConfigResolver configs,
        boolean hasController,
        LeaderReport leader) {

    /// The partition as the metadata have it.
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

    /// Nodes of the replicas that are not in sync, ascending.
    List<Integer> outOfSync() {
        return state().replicas().stream()
                .filter(node -> !state().isr().contains(node))
                .sorted()
                .toList();
    }

    /// How many replicas must be in sync for `acks=all` and the high watermark.
    int effectiveMinIsr() {
        long configured = Long.parseLong(setting(ConfigKeys.MIN_INSYNC_REPLICAS).value());
        return (int) Math.min(configured, state().replicas().size());
    }

    boolean isUnderMinIsr() {
        return state().isr().size() < effectiveMinIsr();
    }

    /// What holds for the topic.
    EffectiveSetting setting(ConfigKey key) {
        var resolved = configs.forTopic(key, topic.topicId(), state().replicas().size());
        return new EffectiveSetting(key.name(), resolved.value(), resolved.source());
    }
}
