// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Voter;
import dev.weir.broker.service.admin.voters.core.RackMap;
import dev.weir.metadata.image.BrokerState;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Describes whether the metadata quorum and all partitions would stay available if one more node
/// or rack failed. Replicas and voters that are unavailable now count as already failed. Immutable.
///
/// @param rackLoss the effect of losing any one rack; empty unless every node has a rack
/// @param commands the commands that an operator can run to improve the placement of voters and
///   replicas, as recommended by [LayoutAdvice]
public record FaultTolerance(Impact nodeLoss, Optional<Impact> rackLoss, List<String> commands) {

    /// The effect of losing any one node, or any one rack.
    ///
    /// @param partitionsAtRisk the partitions that some such loss leaves below
    ///   `min.insync.replicas`, including those of hidden topics
    public record Impact(boolean quorumSurvives, int partitionsAtRisk) {
        /// Returns whether the quorum and all partitions survive.
        public boolean survives() {
            return quorumSurvives && partitionsAtRisk == 0;
        }
    }

    static FaultTolerance of(ClusterFacts facts, QuorumHealth quorum, List<String> commands) {
        var racks = RackMap.of(facts.image().brokers());
        return new FaultTolerance(
                impact(facts, quorum, new RackMap(Map.of())),
                facts.withoutRack().isEmpty() && !racks.byNode().isEmpty()
                        ? Optional.of(impact(facts, quorum, racks))
                        : Optional.empty(),
                commands);
    }

    private static Impact impact(ClusterFacts facts, QuorumHealth quorum, RackMap racks) {
        var running =
                facts.unfenced().stream()
                        .map(BrokerState::nodeId)
                        .filter(facts::isRunning)
                        .collect(Collectors.toSet());
        int atRisk = 0;
        for (var topic : facts.image().topics().all()) {
            // Resolving the setting for each of thousands of partitions would be slow.
            var minInsyncByFactor = new HashMap<Integer, Integer>();
            for (var state : topic.partitions()) {
                int needed =
                        minInsyncByFactor.computeIfAbsent(
                                state.replicationFactor(), _ -> facts.minInsync(topic, state));
                var inSync = state.isr().stream().filter(running::contains).toList();
                if (state.leader().isEmpty() || racks.survivors(inSync) < needed) {
                    atRisk++;
                }
            }
        }
        var voters =
                quorum.voters().stream()
                        .map(Voter::nodeId)
                        .filter(quorum::isAvailableVoter)
                        .filter(facts::hasResponded)
                        .toList();
        return new Impact(racks.survivors(voters) > quorum.voters().size() / 2, atRisk);
    }
}
