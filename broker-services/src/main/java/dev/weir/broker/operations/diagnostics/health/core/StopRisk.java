// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.common.text.DisplayText;
import dev.weir.metadata.config.TopicReplicationConfig;

import java.util.ArrayList;
import java.util.TreeMap;

/// Describes what would become unavailable if another node failed while a given node is stopped. It
/// complements [SafeToStopResult], which considers only the stop itself.
///
/// @param partitions how many of the stopped node's partitions would fall below
///   `min.insync.replicas` if one other node failed, in the worst case
/// @param losesQuorum whether the failure of another voter would leave the quorum without a
///   majority
public record StopRisk(int partitions, boolean losesQuorum) {

    /// Evaluates one node. Nodes that did not respond are not counted on.
    public static StopRisk of(int nodeId, ClusterFacts facts) {
        var partitionsByNode = new TreeMap<Integer, Integer>();
        for (var topic : facts.image().topics().all()) {
            for (var state : topic.partitions()) {
                if (!state.isr().contains(nodeId)) {
                    continue;
                }
                var others =
                        state.isr().stream()
                                .filter(id -> id != nodeId && facts.isRunning(id))
                                .toList();
                int needed =
                        TopicReplicationConfig.minInsyncReplicas(
                                facts.image().configs(),
                                topic.topicId(),
                                state.replicationFactor());
                if (others.size() == needed) {
                    others.forEach(id -> partitionsByNode.merge(id, 1, Integer::sum));
                }
            }
        }
        boolean losesQuorum =
                QuorumHealth.of(facts.clusterStatus(), facts.image())
                        .filter(
                                quorum ->
                                        quorum.isAvailableVoter(nodeId)
                                                && quorum.spareVoters() == 1)
                        .isPresent();
        return new StopRisk(partitionsByNode.values().stream().reduce(0, Math::max), losesQuorum);
    }

    /// Returns what the failure would stop, as the object of a sentence, or an empty string.
    public String describe() {
        var parts = new ArrayList<String>();
        if (partitions > 0) {
            parts.add("writes to up to " + DisplayText.partitions(partitions));
        }
        if (losesQuorum) {
            parts.add("the metadata quorum");
        }
        return String.join(" and ", parts);
    }
}
