// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.formation.core;

import dev.weir.metadata.record.QuorumVoter;

import java.util.List;
import java.util.UUID;

/// A node's knowledge of whether its cluster has already been created. Nodes that start with empty
/// directories exchange this state to decide whether to create the cluster or to join it.
public sealed interface FormationState {
    /// Returns the id of the cluster for which the node is configured.
    UUID clusterId();

    /// The node has never belonged to a cluster.
    ///
    /// @param candidate the identity with which it would vote
    /// @param initialNodeIds the node ids in its `cluster.initial.nodes`, ascending
    record Unformed(UUID clusterId, QuorumVoter candidate, List<Integer> initialNodeIds)
            implements FormationState {
        public Unformed {
            initialNodeIds = List.copyOf(initialNodeIds);
        }
    }

    /// The cluster exists. A node keeps this state until it loses its directories.
    ///
    /// @param initialVoters the voters with which the cluster was formed; empty if unknown
    record Formed(UUID clusterId, List<QuorumVoter> initialVoters) implements FormationState {
        public Formed {
            initialVoters = List.copyOf(initialVoters);
        }

        /// Returns whether the metadata directory with this id is one of the initial voters.
        public boolean isInitialVoter(UUID directoryId) {
            return initialVoters.stream()
                    .anyMatch(voter -> voter.directoryId().equals(directoryId));
        }
    }
}
