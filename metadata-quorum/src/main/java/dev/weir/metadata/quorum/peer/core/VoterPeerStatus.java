// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// The status that a voter reports to another voter that has called it at its quorum address.
///
/// @param start the random start id of the responding process
/// @param starts the start ids that its disk accounts for, including `start`
/// @param isStale whether it has detected that its disk is stale
/// @param isCurrent whether a majority has persisted its start id without finding its disk stale. A
///   process that has just started is neither stale nor current.
/// @param raft its Raft state
/// @param callerStart the caller's latest start id that it has persisted
/// @param divergence the conflict that it has detected between the caller's log and its own, if any
public record VoterPeerStatus(
        UUID start,
        List<UUID> starts,
        boolean isStale,
        boolean isCurrent,
        RaftState raft,
        Optional<UUID> callerStart,
        Optional<LogDivergence> divergence) {

    public VoterPeerStatus {
        starts = List.copyOf(starts);
    }
}
