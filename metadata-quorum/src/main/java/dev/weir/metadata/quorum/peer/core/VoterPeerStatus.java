// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// The status that a voter reports to another voter that has called it at its quorum address.
///
/// @param start the id of the responding process
/// @param starts the starts that its disk accounts for, `start` included
/// @param isStale whether it knows that its disk is stale
/// @param isCurrent whether a majority has persisted its start without finding its disk stale. A
///   process that has just started is neither stale nor current.
/// @param raft its Raft state
/// @param callerStart the latest start of the caller that it has persisted
/// @param divergence its own finding that the caller's log contradicts its log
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
