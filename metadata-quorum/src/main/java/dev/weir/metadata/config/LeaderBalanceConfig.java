// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;

/// Reads the settings for leader draining and preferred leader rebalancing from the cluster
/// metadata. The results are the same on every node.
public final class LeaderBalanceConfig {

    private LeaderBalanceConfig() {}

    /// Returns whether leadership may be moved to a node: it is registered, and is not drained,
    /// leaving or shutting down.
    public static boolean acceptsLeadership(ClusterImage image, int nodeId) {
        return !isDrained(image.configs(), nodeId)
                && !image.brokers().membership(nodeId).isLeaving()
                && image.brokers()
                        .broker(nodeId)
                        .filter(broker -> !broker.isShuttingDown())
                        .isPresent();
    }

    /// Returns whether `leader.drain` is set for the node, so that leadership is moved off it.
    public static boolean isDrained(ConfigsImage configs, int nodeId) {
        return configs.explicitValue(new ConfigScope.Broker(nodeId), ConfigKeys.LEADER_DRAIN.name())
                .map(Boolean::parseBoolean)
                .orElse(false);
    }

    /// Returns the interval of the preferred leader check, in milliseconds.
    public static long imbalanceCheckMs(ConfigsImage configs) {
        return 1_000 * number(configs, ConfigKeys.LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS);
    }

    /// Returns the percentage of a node's preferred leaderships that other nodes may hold.
    public static long imbalancePercent(ConfigsImage configs) {
        return number(configs, ConfigKeys.LEADER_IMBALANCE_PER_BROKER_PERCENTAGE);
    }

    private static long number(ConfigsImage configs, ConfigKey key) {
        return Long.parseLong(
                configs.explicitValue(new ConfigScope.Cluster(), key.name())
                        .orElse(key.defaultText()));
    }
}
