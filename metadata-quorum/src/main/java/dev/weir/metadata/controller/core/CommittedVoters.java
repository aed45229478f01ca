// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.record.QuorumVoter;

import java.util.List;
import java.util.Set;
import java.util.UUID;

/// The voters of the metadata quorum, as seen by its leader. They are taken from a committed Raft
/// configuration while no voter is being added or removed.
///
/// @param index the index of the configuration's entry in the Raft log. It increases with each new
///   leader, even if the voters stay the same
/// @param voters the voters, sorted by node id
/// @param liveNodeIds the leader, and the voters that responded to it within an election timeout
public record CommittedVoters(long index, List<QuorumVoter> voters, Set<Integer> liveNodeIds) {
    public CommittedVoters {
        voters = List.copyOf(voters);
        liveNodeIds = Set.copyOf(liveNodeIds);
    }

    /// Returns whether the metadata directory with this id belongs to a voter.
    public boolean contains(UUID directoryId) {
        return voters.stream().anyMatch(voter -> voter.directoryId().equals(directoryId));
    }
}
