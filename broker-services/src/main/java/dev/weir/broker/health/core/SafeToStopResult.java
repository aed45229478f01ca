// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.health.core;

import dev.weir.broker.explain.core.FindingText;
import dev.weir.metadata.record.PartitionState;

import java.util.List;

/// Indicates whether a node can be stopped safely during a rolling restart.
///
/// @param safeToStop whether the metadata quorum and all replicated partitions would stay available
///   without the node
/// @param reason why it is not safe, or a caveat if it is; empty if there is none
public record SafeToStopResult(boolean safeToStop, String reason) {

    /// Evaluates one node. Nodes that did not respond are not counted on to take over, and no node
    /// may be stopped while the state of the cluster is unknown.
    public static SafeToStopResult of(int nodeId, ClusterFacts facts) {
        var quorum = QuorumHealth.of(facts.clusterStatus(), facts.image()).orElse(null);
        if (quorum == null || facts.image().offset() < quorum.metadataOffset()) {
            return new SafeToStopResult(
                    false, "node " + facts.nodeId() + " cannot determine the state of the cluster");
        }
        if (quorum.isAvailableVoter(nodeId)
                && quorum.voters().size() > 1
                && quorum.spareVoters() == 0) {
            int remaining = quorum.availableVoters() - 1;
            return new SafeToStopResult(
                    false,
                    "the metadata quorum would lose its majority: only "
                            + remaining
                            + (remaining == 1 ? " other voter is" : " other voters are")
                            + " available");
        }
        if (facts.isFenced(nodeId)) {
            return new SafeToStopResult(true, "it is already fenced");
        }
        int soleReplicas = 0;
        for (var topic : facts.image().topics().all()) {
            if (topic.partitions().isEmpty()) {
                continue;
            }
            int needed = facts.minInsync(topic);
            for (int i = 0; i < topic.partitions().size(); i++) {
                var state = topic.partitions().get(i);
                if (!state.isr().contains(nodeId)) {
                    continue;
                }
                long others =
                        state.isr().stream()
                                .filter(id -> id != nodeId && facts.hasResponded(id))
                                .count();
                if (state.replicationFactor() == 1) {
                    soleReplicas++;
                } else if (others == 0 || (others < needed && state.isr().size() >= needed)) {
                    return new SafeToStopResult(
                            false,
                            topic.name()
                                    + "-"
                                    + i
                                    + " needs it"
                                    + describeCondition(nodeId, state, facts)
                                    + ": writes require "
                                    + needed
                                    + " of its "
                                    + state.replicationFactor()
                                    + " replicas");
                }
            }
        }
        return new SafeToStopResult(
                true,
                soleReplicas == 0
                        ? ""
                        : FindingText.partitions(soleReplicas)
                                + (soleReplicas == 1 ? " has its" : " have their")
                                + " only replica on this node");
    }

    private static String describeCondition(int nodeId, PartitionState state, ClusterFacts facts) {
        var missing =
                state.replicas().stream()
                        .filter(id -> id != nodeId && !state.isr().contains(id))
                        .toList();
        if (missing.isEmpty()) {
            return "";
        }
        List<Integer> live = missing.stream().filter(id -> !facts.isFenced(id)).toList();
        return live.isEmpty()
                ? " while "
                        + FindingText.nodes(missing)
                        + (missing.size() == 1 ? " is" : " are")
                        + " fenced"
                : " until "
                        + FindingText.nodes(live)
                        + (live.size() == 1 ? " has" : " have")
                        + " caught up";
    }
}
