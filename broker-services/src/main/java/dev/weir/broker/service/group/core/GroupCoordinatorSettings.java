// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicGroupSettings;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.ClusterImage;

import java.util.Map;

/// A node's timeouts and limits for consumer groups.
///
/// @param sessionTimeoutMs how long a static member's stream may be disconnected; applies to all
///   stream members after a coordinator change
/// @param reconnectTimeoutMs how long a dynamic member keeps its partitions after its stream breaks
/// @param maxMembers the maximum number of members in a group
/// @param offsetsRetentionMs this node's own `offsets.retention.ms`; see
///   [#effectiveOffsetsRetentionMs]
/// @param consumerSessionTimeoutMs how long a heartbeat member may go without a heartbeat, unless
///   its group configures another timeout
/// @param initialRebalanceDelayMs how long the first rebalance of an empty classic group waits for
///   more members after each join
/// @param pendingMemberTimeoutMs how long a classic group waits for a new member to rejoin with the
///   id that it was given
public record GroupCoordinatorSettings(
        long sessionTimeoutMs,
        long reconnectTimeoutMs,
        int maxMembers,
        long offsetsRetentionMs,
        long consumerSessionTimeoutMs,
        int initialRebalanceDelayMs,
        int pendingMemberTimeoutMs) {

    /// The default session timeout of members that use Kafka's consumer protocol (KIP-848).
    public static final long CONSUMER_SESSION_TIMEOUT_MS =
            Long.parseLong(GroupConfigKeys.SESSION_TIMEOUT_MS.defaultText());

    /// The default delay of an empty classic group's first rebalance.
    public static final int INITIAL_REBALANCE_DELAY_MS = 500;

    private static final int PENDING_MEMBER_TIMEOUT_MS = 3_000;

    /// Creates settings with the default timeouts for heartbeat members and classic groups.
    public GroupCoordinatorSettings(
            long sessionTimeoutMs,
            long reconnectTimeoutMs,
            int maxMembers,
            long offsetsRetentionMs) {
        this(
                sessionTimeoutMs,
                reconnectTimeoutMs,
                maxMembers,
                offsetsRetentionMs,
                CONSUMER_SESSION_TIMEOUT_MS,
                INITIAL_REBALANCE_DELAY_MS,
                PENDING_MEMBER_TIMEOUT_MS);
    }

    public GroupCoordinatorSettings withInitialRebalanceDelay(int delayMs) {
        return new GroupCoordinatorSettings(
                sessionTimeoutMs,
                reconnectTimeoutMs,
                maxMembers,
                offsetsRetentionMs,
                consumerSessionTimeoutMs,
                delayMs,
                pendingMemberTimeoutMs);
    }

    /// Returns how long offsets outlive the last member and the last commit. This is the cluster's
    /// value; the node's own applies only until the founding nodes have reported theirs (ADR 0029).
    long effectiveOffsetsRetentionMs(ClusterImage image) {
        var key = ConfigKeys.OFFSETS_RETENTION_MS;
        var file = Map.of(key.name(), Long.toString(offsetsRetentionMs));
        // The node id does not affect the cluster's value.
        var resolved = new ConfigResolver(image, -1, file).forCluster(key);
        return resolved.source() == ConfigResolver.Source.DEFAULT
                        && TopicDefaults.awaitedNodes(image).isEmpty()
                ? offsetsRetentionMs
                : resolved.number();
    }

    ClassicGroupSettings classic() {
        return new ClassicGroupSettings(
                initialRebalanceDelayMs, pendingMemberTimeoutMs, maxMembers);
    }
}
