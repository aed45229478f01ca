// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ConfigsImage;

import java.util.Optional;

/// Reads the replication throttles for replicas outside the ISR from the cluster metadata. All
/// rates are in bytes per second and at least [#MIN_BYTES_PER_SECOND]. The results are the same on
/// every node.
///
/// A node's limit is the first of these that is set: Kafka's `leader.replication.throttled.rate` or
/// `follower.replication.throttled.rate`, the node's `replica.catchup.bytes.per.second`, the
/// cluster-wide value of that setting, and the default.
public final class CatchUpThrottleConfig {
    /// The rate that disables the throttle.
    public static final long UNLIMITED = Long.MAX_VALUE;

    /// The lowest effective rate. Kafka's keys accept lower values, which are raised to this one.
    public static final long MIN_BYTES_PER_SECOND = ConfigKeys.MIN_CATCHUP_BYTES_PER_SECOND;

    private CatchUpThrottleConfig() {}

    /// Returns the limit of the nodes that have none of their own.
    public static long clusterBytesPerSecond(ConfigsImage configs) {
        var key = ConfigKeys.REPLICA_CATCHUP_BYTES_PER_SECOND;
        return rate(configs, new ConfigScope.Cluster(), key)
                .orElseGet(() -> Long.parseLong(key.defaultText()));
    }

    /// Returns the limit of the catch-up traffic that a node receives as a follower.
    public static long incomingBytesPerSecond(ConfigsImage configs, int nodeId) {
        return nodeRate(configs, nodeId, ConfigKeys.FOLLOWER_REPLICATION_THROTTLED_RATE);
    }

    /// Returns the limit of the catch-up traffic that a node sends as a leader.
    public static long outgoingBytesPerSecond(ConfigsImage configs, int nodeId) {
        return nodeRate(configs, nodeId, ConfigKeys.LEADER_REPLICATION_THROTTLED_RATE);
    }

    private static long nodeRate(ConfigsImage configs, int nodeId, ConfigKey directionKey) {
        var node = new ConfigScope.Broker(nodeId);
        return rate(configs, node, directionKey)
                .or(() -> rate(configs, node, ConfigKeys.REPLICA_CATCHUP_BYTES_PER_SECOND))
                .orElseGet(() -> clusterBytesPerSecond(configs));
    }

    private static Optional<Long> rate(ConfigsImage configs, ConfigScope scope, ConfigKey key) {
        return configs.explicitValue(scope, key.name())
                .map(value -> Math.max(MIN_BYTES_PER_SECOND, Long.parseLong(value)));
    }
}
