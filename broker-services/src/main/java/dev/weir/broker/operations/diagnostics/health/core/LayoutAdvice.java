// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Voter;
import dev.weir.broker.service.admin.voters.core.RackMap;
import dev.weir.broker.service.admin.voters.core.VoterSelection;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.BrokerState;

import java.util.ArrayList;
import java.util.List;

/// Checks whether quorum voters and replicas are placed so that the cluster tolerates the failure
/// of a node or rack, and recommends commands that improve the placement. The checks of topics are
/// delegated to [TopicLayoutNotices]. This class considers only the placement; [FaultTolerance]
/// considers what is available now.
///
/// Only one weakness is reported as a health problem ([ClusterFinding]): having just one or two
/// voters although there are nodes for more. Restarting a voter then leaves the cluster without a
/// controller, and a single command fixes the problem. Other weaknesses may be deliberate or may
/// need more machines, so they are reported only as information ([ClusterNotice]).
///
/// Each health check creates a new instance.
final class LayoutAdvice {
    /// With fewer racks, one of them has at least half of the voters.
    private static final int MIN_TOLERANT_RACKS = 3;

    private final ClusterFacts facts;
    private final List<ClusterFinding> findings = new ArrayList<>();
    private final List<ClusterNotice> notices = new ArrayList<>();
    private final List<String> commands = new ArrayList<>();

    private LayoutAdvice(ClusterFacts facts) {
        this.facts = facts;
    }

    /// @param facts must have current metadata
    static LayoutAdvice of(ClusterFacts facts, QuorumHealth quorum) {
        var advice = new LayoutAdvice(facts);
        advice.checkVoters(quorum.voters().stream().map(Voter::nodeId).toList());
        var racks = RackMap.of(facts.image().brokers());
        int rackCount = advice.checkRacks(racks);
        TopicLayoutNotices.of(facts, racks, rackCount >= MIN_TOLERANT_RACKS).forEach(advice::add);
        return advice;
    }

    List<ClusterFinding> findings() {
        return List.copyOf(findings);
    }

    List<ClusterNotice> notices() {
        return List.copyOf(notices);
    }

    List<String> commands() {
        return List.copyOf(commands);
    }

    private void checkVoters(List<Integer> voters) {
        var brokers = facts.image().brokers();
        var command =
                VoterSelection.propose(brokers, voters).map(VoterSelection::command).orElse(null);
        if (command == null) {
            return;
        }
        boolean isTooSmall = voters.size() < VoterSelection.MIN_TOLERANT_VOTERS;
        var title =
                isTooSmall
                        ? "The cluster has %d nodes, but only %s"
                                .formatted(
                                        brokers.assignable().size(),
                                        voters.size() == 1 ? "one voter" : "two voters")
                        : VoterSelection.describeFullestRack(brokers, voters);
        var consequence =
                "Without %s, the cluster has no controller and cannot replace a failed leader."
                        .formatted(
                                !isTooSmall
                                        ? "that rack"
                                        : voters.size() == 1 ? "that voter" : "either voter");
        if (isTooSmall) {
            findings.add(
                    ClusterFinding.of(
                                    HealthCode.TOO_FEW_VOTERS,
                                    Subject.cluster(),
                                    title,
                                    consequence + " Run '" + command + "'.")
                            .withCommand("weir cluster quorum"));
            commands.add(command);
        } else {
            add(
                    new ClusterNotice(
                            HealthCode.QUORUM_NOT_FAULT_TOLERANT, title, consequence, command));
        }
    }

    /// Returns the number of racks of the nodes that can receive replicas, or 0 if some node has no
    /// rack.
    private int checkRacks(RackMap racks) {
        var withoutRack = facts.withoutRack();
        if (!withoutRack.isEmpty()) {
            if (withoutRack.size() < facts.members().size()) {
                add(
                        new ClusterNotice(
                                HealthCode.NODES_WITHOUT_RACK,
                                (withoutRack.size() == 1 ? "Node " : "Nodes ")
                                        + DisplayText.abbreviatedList(
                                                withoutRack.stream().map(String::valueOf).toList())
                                        + (withoutRack.size() == 1 ? " has" : " have")
                                        + " no rack, unlike the other nodes",
                                "The effect of losing a rack is unknown. Set broker.rack on every"
                                        + " node.",
                                ""));
            }
            return 0;
        }
        int count =
                (int)
                        facts.image().brokers().assignable().stream()
                                .map(BrokerState::nodeId)
                                .map(node -> racks.byNode().getOrDefault(node, ""))
                                .distinct()
                                .count();
        // A single rack is evidently not meant to survive its loss.
        if (count == MIN_TOLERANT_RACKS - 1) {
            add(
                    new ClusterNotice(
                            HealthCode.TOO_FEW_RACKS,
                            "The nodes are in only two racks",
                            "One of them always has at least half of the voters, so its loss stops"
                                    + " the metadata quorum. Add a node in a third rack.",
                            ""));
        }
        return count;
    }

    private void add(ClusterNotice notice) {
        notices.add(notice);
        if (!notice.command().isEmpty()) {
            commands.add(notice.command());
        }
    }
}
