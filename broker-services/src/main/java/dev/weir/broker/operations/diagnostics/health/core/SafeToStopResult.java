// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.common.text.DisplayText;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.HashMap;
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
        boolean isSoleVoter = quorum.voters().size() == 1 && quorum.isAvailableVoter(nodeId);
        return ofPartitions(nodeId, isSoleVoter && facts.members().size() > 1, facts);
    }

    private static SafeToStopResult ofPartitions(
            int nodeId, boolean isSoleVoter, ClusterFacts facts) {
        int soleReplicas = 0;
        int incoming = 0;
        for (var topic : facts.image().topics().all()) {
            // Resolving the setting for each of thousands of partitions would be slow.
            var minInsyncByFactor = new HashMap<Integer, Integer>();
            for (int i = 0; i < topic.partitions().size(); i++) {
                var state = topic.partitions().get(i);
                if (state.targetReplicas().contains(nodeId)
                        && !state.originalReplicas().contains(nodeId)) {
                    incoming++;
                }
                if (!state.isr().contains(nodeId)) {
                    continue;
                }
                int needed =
                        minInsyncByFactor.computeIfAbsent(
                                state.replicationFactor(),
                                _ -> neededReplicas(topic, state, facts));
                long others =
                        state.isr().stream()
                                .filter(id -> id != nodeId && facts.isRunning(id))
                                .count();
                if (others == 0 && state.replicas().size() == 1) {
                    soleReplicas++;
                } else if (others == 0 || (others < needed && state.isr().size() >= needed)) {
                    if (!facts.visibility().topics().test(topic.name())) {
                        return new SafeToStopResult(
                                false, Visibility.HIDDEN_PARTITION + " needs it");
                    }
                    return new SafeToStopResult(
                            false,
                            "%s-%d needs it%s: writes require %d of its %d replicas"
                                    .formatted(
                                            topic.name(),
                                            i,
                                            describeCondition(nodeId, state, facts),
                                            needed,
                                            state.replicationFactor() == 1
                                                    ? state.replicas().size()
                                                    : state.replicationFactor()));
                }
            }
        }
        return new SafeToStopResult(true, caveat(isSoleVoter, soleReplicas, incoming));
    }

    /// In a cluster of two nodes, writes to the audit log need both. That must not rule out every
    /// restart, because no client waits for these writes, and the other node buffers its events.
    private static int neededReplicas(TopicImage topic, PartitionState state, ClusterFacts facts) {
        return topic.name().equals(TopicNameValidator.AUDIT_TOPIC) && state.replicationFactor() == 2
                ? 1
                : facts.minInsync(topic, state);
    }

    private static String caveat(boolean isSoleVoter, int soleReplicas, int incoming) {
        var caveats = new ArrayList<String>();
        if (isSoleVoter) {
            caveats.add("it is the only voter, so there is no controller until it returns");
        }
        if (soleReplicas > 0) {
            caveats.add(
                    DisplayText.partitions(soleReplicas)
                            + (soleReplicas == 1 ? " has its" : " have their")
                            + " only replica on this node");
        }
        if (incoming > 0) {
            caveats.add(
                    "the reassignment of "
                            + DisplayText.partitions(incoming)
                            + " to this node pauses until it returns");
        }
        return String.join("; ", caveats);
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
                        + DisplayText.nodes(missing)
                        + (missing.size() == 1 ? " is" : " are")
                        + " fenced"
                : " until "
                        + DisplayText.nodes(live)
                        + (live.size() == 1 ? " has" : " have")
                        + " caught up";
    }
}
