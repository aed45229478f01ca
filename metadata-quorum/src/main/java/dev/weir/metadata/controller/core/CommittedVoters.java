// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.record.QuorumVoter;

import java.util.List;
import java.util.Set;
import java.util.UUID;

/// The quorum leader's Raft configuration at a time when it is committed and no change is in
/// progress.
///
/// @param index the log index of the configuration; it also rises with each new leader
/// @param voters sorted by node id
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
