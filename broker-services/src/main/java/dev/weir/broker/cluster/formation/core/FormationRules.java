// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.formation.core;

import dev.weir.broker.cluster.formation.core.FormationState.Formed;
import dev.weir.broker.cluster.formation.core.FormationState.Unformed;
import dev.weir.common.Endpoint;
import dev.weir.metadata.record.QuorumVoter;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// Decides whether a node that starts with empty directories creates a new cluster, joins an
/// existing one or keeps waiting. The input is one round of responses from the configured nodes.
///
/// A new cluster is created only if every configured node has responded. A majority is not enough,
/// because a node that does not respond may hold the only copy of an existing cluster.
///
/// Without `cluster.id`, an empty node joins whichever cluster runs at the configured addresses,
/// provided that the nodes trust each other's certificates.
///
/// The node that forms a cluster can lose its disk while a peer is still storing its decision, and
/// then decide again. This is safe: the two sets of voters differ only in directories that no
/// longer exist, so any two majorities of existing directories intersect.
public final class FormationRules {
    /// The outcome of one round.
    public sealed interface Decision {
        /// Create the cluster.
        record Form(Formed cluster) implements Decision {}

        /// Join the existing cluster, as a voter only if this directory is an initial voter.
        record Join(Formed cluster) implements Decision {}

        /// Ask again later.
        ///
        /// @param reason one line for an operator
        record Wait(String reason) implements Decision {}

        /// Start again with this cluster id.
        record AdoptId(UUID clusterId) implements Decision {}

        /// Exit, because the node at `address` shows that this node has the wrong cluster id.
        record WrongCluster(Endpoint address, UUID clusterId) implements Decision {}
    }

    private FormationRules() {}

    /// Evaluates one round.
    ///
    /// @param peers the addresses of all other configured nodes
    /// @param responses the states of the peers that responded in this round
    /// @param isIdConfigured false if the node's cluster id is a random one, which may still change
    public static Decision decide(
            Unformed self,
            List<Endpoint> peers,
            Map<Endpoint, FormationState> responses,
            boolean isIdConfigured) {
        return existingCluster(self, responses)
                .or(
                        () ->
                                isIdConfigured
                                        ? wrongCluster(self, responses)
                                        : idToAdopt(self, peers, responses)
                                                .map(Decision.AdoptId::new))
                .orElseGet(() -> formOrWait(self, peers, responses, isIdConfigured));
    }

    /// Returns the id that a node without `cluster.id` must take in place of its random one.
    ///
    /// That is the id of an existing cluster, or else that of the node that would form one. A
    /// single response may come from an outdated DNS record, so it needs a majority of the initial
    /// nodes, or responses from all peers that name no second cluster.
    private static Optional<UUID> idToAdopt(
            Unformed self, List<Endpoint> peers, Map<Endpoint, FormationState> responses) {
        var formed = new LinkedHashMap<>(responses);
        formed.values().removeIf(state -> state instanceof Unformed);
        var formedIds = formed.values().stream().map(FormationState::clusterId).distinct().toList();
        if (wrongCluster(self, formed).orElse(null) instanceof Decision.WrongCluster majority) {
            return Optional.of(majority.clusterId());
        }
        if (!responses.keySet().containsAll(peers) || formedIds.size() > 1) {
            return Optional.empty();
        }
        if (!formedIds.isEmpty()) {
            return Optional.of(formedIds.getFirst());
        }
        int firstId = self.initialNodeIds().getFirst();
        return responses.values().stream()
                .filter(
                        state ->
                                state instanceof Unformed other
                                        && other.candidate().nodeId() == firstId
                                        && self.candidate().nodeId() != firstId)
                .map(FormationState::clusterId)
                .findFirst()
                .filter(id -> !id.equals(self.clusterId()));
    }

    private static Optional<Decision> existingCluster(
            Unformed self, Map<Endpoint, FormationState> responses) {
        var directoryId = self.candidate().directoryId();
        return responses.values().stream()
                .filter(
                        state ->
                                state instanceof Formed
                                        && state.clusterId().equals(self.clusterId()))
                .map(Formed.class::cast)
                .max(
                        Comparator.comparing(
                                        (Formed cluster) -> cluster.isInitialVoter(directoryId))
                                .thenComparingInt(cluster -> cluster.initialVoters().size()))
                .map(Decision.Join::new);
    }

    /// It takes a majority of the peers to tell which side is misconfigured. A single response may
    /// also come from an outdated DNS record.
    private static Optional<Decision> wrongCluster(
            Unformed self, Map<Endpoint, FormationState> responses) {
        var counts = new HashMap<UUID, Integer>();
        for (var response : responses.entrySet()) {
            var clusterId = response.getValue().clusterId();
            if (!clusterId.equals(self.clusterId())
                    && counts.merge(clusterId, 1, Integer::sum)
                            > self.initialNodeIds().size() / 2) {
                return Optional.of(new Decision.WrongCluster(response.getKey(), clusterId));
            }
        }
        return Optional.empty();
    }

    private static Decision formOrWait(
            Unformed self,
            List<Endpoint> peers,
            Map<Endpoint, FormationState> responses,
            boolean isIdConfigured) {
        var candidates = new HashSet<>(List.of(self.candidate()));
        var problems = new ArrayList<String>();
        // Random ids differ until all peers have responded.
        boolean comparesIds = isIdConfigured || responses.keySet().containsAll(peers);
        for (var peer : peers) {
            var state = responses.get(peer);
            if (state == null) {
                problems.add(peer + " does not respond");
            } else if (!state.clusterId().equals(self.clusterId())) {
                if (comparesIds) {
                    problems.add(
                            "%s has cluster.id %s instead of %s"
                                    .formatted(peer, state.clusterId(), self.clusterId()));
                }
            } else if (state instanceof Unformed other
                    && other.initialNodeIds().equals(self.initialNodeIds())) {
                candidates.add(other.candidate());
            } else {
                problems.add(peer + " has different node ids in cluster.initial.nodes");
            }
        }
        if (!problems.isEmpty()) {
            return new Decision.Wait(String.join(", ", problems));
        }
        var voters =
                candidates.stream()
                        .filter(candidate -> self.initialNodeIds().contains(candidate.nodeId()))
                        .sorted(Comparator.comparingInt(QuorumVoter::nodeId))
                        .toList();
        var nodeIds = voters.stream().map(QuorumVoter::nodeId).toList();
        if (!nodeIds.equals(self.initialNodeIds())) {
            return new Decision.Wait(
                    "the nodes have the ids %s instead of %s; correct node.id, and empty that node's directories"
                            .formatted(nodeIds, self.initialNodeIds()));
        }
        // One node decides, so that all nodes start with the same voters.
        return voters.getFirst().equals(self.candidate())
                ? new Decision.Form(new Formed(self.clusterId(), voters))
                : new Decision.Wait(
                        "node %d has not formed it yet; see that node's log"
                                .formatted(nodeIds.getFirst()));
    }
}
