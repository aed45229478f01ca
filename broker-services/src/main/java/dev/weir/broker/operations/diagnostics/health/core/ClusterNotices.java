// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.ReassignmentFindings;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Builds the informational messages ([ClusterNotice]) of the cluster's health report. They
/// describe running reassignments, nodes that are being decommissioned, nodes that are missing from
/// this node's configuration, and upgrades that can be finalized.
final class ClusterNotices {

    private ClusterNotices() {}

    /// @param runningReassignments the number of reassignments that are not blocked
    static List<ClusterNotice> of(ClusterFacts facts, int runningReassignments) {
        var image = facts.image();
        var notices = new ArrayList<ClusterNotice>();
        if (runningReassignments > 0) {
            notices.add(
                    new ClusterNotice(
                            HealthCode.REASSIGNMENTS_RUNNING,
                            DisplayText.partitions(runningReassignments)
                                    + (runningReassignments == 1 ? " is" : " are")
                                    + " being reassigned",
                            "The original replicas serve clients until the new ones have caught"
                                    + " up.",
                            ReassignmentFindings.LIST_COMMAND));
        }
        for (var broker : image.brokers().all()) {
            int node = broker.nodeId();
            var membership = image.brokers().membership(node);
            if (membership == BrokerMembership.DECOMMISSIONING) {
                notices.add(decommissioning(node, image));
            } else if (membership == BrokerMembership.DECOMMISSIONED && !broker.isFenced()) {
                notices.add(
                        new ClusterNotice(
                                HealthCode.NODE_DECOMMISSIONED,
                                "Node " + node + " is decommissioned and can be switched off",
                                "It is removed from the cluster as soon as it stops.",
                                ""));
            }
        }
        unlisted(facts).ifPresent(notices::add);
        upgrade(image).ifPresent(notices::add);
        return notices;
    }

    private static ClusterNotice decommissioning(int node, ClusterImage image) {
        int replicas = 0;
        int withoutTarget = 0;
        for (var topic : image.topics().all()) {
            for (var state : topic.partitions()) {
                replicas += state.replicas().contains(node) ? 1 : 0;
                withoutTarget += state.finalReplicas().contains(node) ? 1 : 0;
            }
        }
        var command = "weir cluster decommission " + node;
        if (replicas > 0 && withoutTarget == 0) {
            return new ClusterNotice(
                    HealthCode.NODE_DECOMMISSIONING,
                    "Node " + node + " is being decommissioned",
                    "It still has replicas of "
                            + DisplayText.partitions(replicas)
                            + ". Do not switch it off yet.",
                    command);
        }
        return new ClusterNotice(
                HealthCode.DECOMMISSION_UNFINISHED,
                "The decommission of node " + node + " is not finished",
                (withoutTarget == 0
                                ? "The node has no replicas left."
                                : "No reassignment removes its replicas of "
                                        + DisplayText.partitions(withoutTarget)
                                        + ".")
                        + " If the command was interrupted, run '"
                        + command
                        + "' again.",
                command);
    }

    private static Optional<ClusterNotice> unlisted(ClusterFacts facts) {
        var nodes =
                facts.members().stream()
                        .filter(broker -> facts.unlistedIds().contains(broker.nodeId()))
                        .toList();
        if (nodes.isEmpty()) {
            return Optional.empty();
        }
        var addresses =
                nodes.stream()
                        .map(broker -> broker.registration().internalEndpoint().toString())
                        .collect(Collectors.joining(","));
        return Optional.of(
                new ClusterNotice(
                        HealthCode.NODES_NOT_LISTED,
                        "The configuration of node %d does not list %s"
                                .formatted(
                                        facts.nodeId(),
                                        DisplayText.nodes(
                                                nodes.stream().map(BrokerState::nodeId).toList())),
                        "If the listed nodes lose their volumes, they form a second cluster. Add %s to cluster.bootstrap on all nodes. This notice ends at the next restart."
                                .formatted(addresses),
                        ""));
    }

    private static Optional<ClusterNotice> upgrade(ClusterImage image) {
        int level = image.featureLevel();
        int supported =
                image.brokers().all().stream()
                        .mapToInt(broker -> broker.registration().weirVersionMax())
                        .min()
                        .orElse(level);
        if (supported <= level) {
            return Optional.empty();
        }
        return Optional.of(
                new ClusterNotice(
                        HealthCode.UPGRADE_NOT_FINALIZED,
                        "All nodes support feature level %d, but the cluster is at level %d"
                                .formatted(supported, level),
                        "Finalizing the upgrade enables the new features. Afterwards, older"
                                + " versions no longer start.",
                        "weir cluster upgrade --finalize"));
    }
}
