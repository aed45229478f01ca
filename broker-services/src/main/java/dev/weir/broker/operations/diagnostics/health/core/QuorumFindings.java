// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Voter;
import dev.weir.metadata.image.BrokerState;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Checks cluster health for a missing or unresponsive controller, and for metadata quorum voters
/// that are unreachable or not registered.
final class QuorumFindings {

    private static final String COMMAND = "weir cluster quorum";

    private QuorumFindings() {}

    static List<ClusterFinding> of(ClusterFacts facts, Optional<QuorumHealth> known) {
        if (known.isEmpty()) {
            return List.of(withoutController(facts).withCommand(COMMAND));
        }
        var quorum = known.get();
        var findings = new ArrayList<ClusterFinding>();
        for (var voter : quorum.unavailable()) {
            // A fenced node has its own finding, which already states how many more voters may
            // fail.
            if (facts.image().brokers().broker(voter.nodeId()).stream()
                    .noneMatch(BrokerState::isFenced)) {
                findings.add(unreachable(voter, quorum));
            }
        }
        for (var voter : quorum.voters()) {
            if (quorum.isAvailableVoter(voter.nodeId())
                    && facts.image().brokers().broker(voter.nodeId()).isEmpty()) {
                findings.add(unregistered(voter));
            }
        }
        return findings;
    }

    private static ClusterFinding withoutController(ClusterFacts facts) {
        int leaderId = facts.leaderId().orElse(facts.nodeId());
        if (!facts.hasResponded(leaderId)) {
            return ClusterFinding.of(
                    HealthCode.CONTROLLER_UNRESPONSIVE,
                    Subject.cluster(),
                    "The controller, node " + leaderId + ", does not respond",
                    "It is the last leader of the metadata quorum known to node "
                            + facts.nodeId()
                            + ". Check its process, its log and the network.");
        }
        return ClusterFinding.of(
                HealthCode.NO_CONTROLLER,
                Subject.cluster(),
                "No controller is active",
                "No partition gets a new leader and no topic can be created until a majority of the"
                    + " voters is running and connected. Start the voters that are down. If they"
                    + " are running, query one of them directly: node "
                        + facts.nodeId()
                        + " may be partitioned from them.");
    }

    private static ClusterFinding unregistered(Voter voter) {
        return ClusterFinding.of(
                HealthCode.NODE_DOWN,
                Subject.node(voter.nodeId()),
                "Node " + voter.nodeId() + " is a voter but has not registered as a broker",
                "It is starting, or the controller rejects its registration. See its log.");
    }

    private static ClusterFinding unreachable(Voter voter, QuorumHealth quorum) {
        return ClusterFinding.of(
                        HealthCode.VOTER_UNREACHABLE,
                        Subject.node(voter.nodeId()),
                        "Voter %d does not respond to the controller at %s"
                                .formatted(voter.nodeId(), voter.address()),
                        quorum.marginText()
                                + " Check that the node is running and that node "
                                + quorum.controllerId()
                                + " can connect to this address. If its disk was replaced, run"
                                + " 'weir cluster replace-voter "
                                + voter.nodeId()
                                + "'.")
                .withCommand(COMMAND);
    }
}
