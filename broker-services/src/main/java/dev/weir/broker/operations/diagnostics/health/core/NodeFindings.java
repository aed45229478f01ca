// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.BrokerState;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Checks cluster health for nodes that are fenced, are starting or have a failed disk.
final class NodeFindings {

    /// Nodes that were fenced within this time of each other probably have a common cause.
    private static final long CORRELATION_WINDOW_MS = 5_000;

    private NodeFindings() {}

    static List<ClusterFinding> of(ClusterFacts facts, Optional<QuorumHealth> quorum) {
        var findings = new ArrayList<ClusterFinding>();
        var fenced = fenced(facts);
        if (!fenced.isEmpty()) {
            findings.add(down(fenced, facts, quorum));
        }
        var restarted = restarted(facts);
        if (!restarted.isEmpty()) {
            findings.add(starting(restarted));
        }
        for (var broker : facts.members()) {
            int failed = broker.failedDirectories().size();
            if (failed > 0) {
                findings.add(
                        ClusterFinding.of(
                                HealthCode.DISK_FAILED,
                                Subject.node(broker.nodeId()),
                                (failed == 1 ? "A disk" : failed + " disks")
                                        + " of node "
                                        + broker.nodeId()
                                        + " failed",
                                "Other replicas take over the affected partitions. The node's log"
                                    + " shows the first error. If that is a lack of space, free"
                                    + " some, and the node resumes by itself. Otherwise repair or"
                                    + " replace the disk, then restart the node."));
            }
        }
        return findings;
    }

    static List<Integer> fenced(ClusterFacts facts) {
        return facts.members().stream()
                .filter(BrokerState::isFenced)
                .map(BrokerState::nodeId)
                .toList();
    }

    /// Returns the nodes whose former process is not fenced yet.
    static List<Integer> restarted(ClusterFacts facts) {
        return facts.unfenced().stream()
                .map(BrokerState::nodeId)
                .filter(facts::hasRestarted)
                .toList();
    }

    private static ClusterFinding starting(List<Integer> nodes) {
        return ClusterFinding.of(
                        HealthCode.NODE_DOWN,
                        Subject.node(nodes.getFirst()),
                        DisplayText.capitalize(DisplayText.nodes(nodes))
                                + (nodes.size() == 1 ? " has" : " have")
                                + " restarted and not registered yet",
                        "The metadata still describes the former process. Its partitions fail over"
                                + " when its session expires.")
                .selfHealing();
    }

    private static ClusterFinding down(
            List<Integer> nodes, ClusterFacts facts, Optional<QuorumHealth> quorum) {
        var since = nodes.stream().map(id -> facts.fencedSinceMs().getOrDefault(id, 0L)).toList();
        long first = since.stream().mapToLong(Long::longValue).min().orElse(0);
        long last = since.stream().mapToLong(Long::longValue).max().orElse(0);
        boolean isCorrelated =
                nodes.size() > 1 && first > 0 && last - first <= CORRELATION_WINDOW_MS;
        var margin =
                quorum.filter(known -> !known.unavailable().isEmpty())
                        .map(known -> " " + known.marginText())
                        .orElse("");
        return ClusterFinding.of(
                        HealthCode.NODE_DOWN,
                        Subject.node(nodes.getFirst()),
                        DisplayText.capitalize(DisplayText.nodes(nodes))
                                + (nodes.size() == 1 ? " is" : " are")
                                + " fenced (down or unreachable)",
                        (isCorrelated
                                        ? "They were fenced at the same time. Check for a common"
                                                + " cause, such as power or the network."
                                        : "Restart the node, or check its log and its network. Its"
                                                + " partitions fail over to other in-sync replicas"
                                                + " where there are any.")
                                + margin)
                .withSinceMs(first);
    }
}
