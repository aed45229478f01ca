// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.metadata.config.ReassignmentConfig;
import dev.weir.metadata.controller.core.ReassignmentStage;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;

import java.util.List;

/// Decides when to start moving replicas automatically to nodes that have newly joined the cluster.
/// Not thread-safe.
///
/// The balance waits for the reassignments in progress, except for those that lack a leader or an
/// available node. A reassignment that waits for disk space counts as in progress, so it delays the
/// balance until an operator frees space or cancels it.
public final class JoinBalancePolicy {
    /// How long the joining nodes must stay the same, so that nodes that are started together get
    /// one plan.
    static final long SETTLE_MS = 5_000;

    private List<Integer> joining = List.of();
    private long changedAtMs;

    /// The next action for the joining nodes.
    public sealed interface Decision {
        /// Check again later.
        ///
        /// @param waitingFor a phrase that can follow "waiting for"
        record Wait(String waitingFor) implements Decision {}

        /// Balance the cluster, and then end the joining of these nodes.
        record Balance(List<Integer> nodes) implements Decision {}

        /// End the joining of these nodes without a balance, which is disabled.
        record Skip(List<Integer> nodes) implements Decision {}
    }

    /// Returns the joining nodes that are live. Takes constant time if no node joins or leaves.
    public static List<Integer> joiningNodes(BrokersImage brokers) {
        if (brokers.memberships().isEmpty()) {
            return List.of();
        }
        return brokers.memberships().keySet().stream()
                .filter(node -> brokers.membership(node) == BrokerMembership.JOINING)
                .flatMap(node -> brokers.broker(node).stream())
                .filter(broker -> !broker.isFenced() && !broker.isShuttingDown())
                .map(BrokerState::nodeId)
                .toList();
    }

    /// Forgets the joining nodes, so that the next decision waits for them to settle.
    public void reset() {
        joining = List.of();
    }

    /// @param image the metadata, which has at least one live joining node
    /// @param hasUnhealthyPartitions whether a partition is offline or under-replicated
    /// @param nowMs monotonic time
    public Decision decide(ClusterImage image, boolean hasUnhealthyPartitions, long nowMs) {
        var nodes = joiningNodes(image.brokers());
        if (!nodes.equals(joining)) {
            joining = nodes;
            changedAtMs = nowMs;
        }
        if (!ReassignmentConfig.isBalanceOnJoinEnabled(image.configs())) {
            return new Decision.Skip(nodes);
        }
        if (nowMs - changedAtMs < SETTLE_MS) {
            return new Decision.Wait("further nodes to join");
        }
        if (hasUnhealthyPartitions) {
            return new Decision.Wait("all partitions to be fully replicated");
        }
        // A balance does not change these partitions, so it would remain incomplete.
        return image.topics().reassigning().stream()
                        .anyMatch(id -> isProgressing(ReassignmentStage.of(image, id)))
                ? new Decision.Wait("other reassignments to finish")
                : new Decision.Balance(nodes);
    }

    private static boolean isProgressing(ReassignmentStage stage) {
        return switch (stage) {
            case ReassignmentStage.Queued _,
                    ReassignmentStage.CatchingUp _,
                    ReassignmentStage.Verifying _,
                    ReassignmentStage.Ready _ ->
                    true;
            case ReassignmentStage.NoLeader _,
                    ReassignmentStage.TargetUnavailable _,
                    ReassignmentStage.TooFewInSync _ ->
                    false;
        };
    }
}
