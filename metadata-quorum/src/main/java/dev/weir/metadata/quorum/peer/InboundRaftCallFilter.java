// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.quorum.peer.VoterStatusClient.Outcome;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Filters the messages of one incoming Raft call before they reach Ratis (the Raft library). It
/// asks the [VoterAdmissionGate], which blocks voters with a stale disk, a duplicate identity or a
/// diverged log.
///
/// A leader's entries wait until its log has been compared with this voter's. Its heartbeats do not
/// wait, so that a slow comparison causes no election, but they do not advance the commit index
/// until it has finished.
///
/// Not thread-safe; gRPC delivers the messages of a call one at a time.
public final class InboundRaftCallFilter {

    private final VoterAdmissionGate gate;

    /// The term for which the sender was admitted as the leader.
    private long admittedTerm = -1;

    /// The comparison that a heartbeat of `checkedTerm` has started.
    private @Nullable CompletableFuture<Outcome> check;

    private long checkedTerm = -1;

    public InboundRaftCallFilter(VoterAdmissionGate gate) {
        this.gate = gate;
    }

    /// Returns the message to give to Ratis, or empty if the call must end. May block for a few
    /// seconds.
    @SuppressWarnings("unchecked") // A heartbeat is replaced by a message of the same type.
    public <Q> Optional<Q> filter(String sender, Q message) {
        if (message instanceof AppendEntriesRequestProto heartbeat
                && heartbeat.getEntriesCount() == 0
                && isBeingChecked(sender, heartbeat.getLeaderTerm())) {
            return Optional.of((Q) heartbeat.toBuilder().setLeaderCommit(-1).build());
        }
        boolean passes =
                switch (message) {
                    case RequestVoteRequestProto vote -> gate.canVote(sender, vote);
                    case AppendEntriesRequestProto append ->
                            canFollow(sender, append.getLeaderTerm());
                    case InstallSnapshotRequestProto install ->
                            canFollow(sender, install.getLeaderTerm());
                    default -> true;
                };
        return passes ? Optional.of(message) : Optional.empty();
    }

    private boolean isBeingChecked(String leader, long term) {
        if (term == admittedTerm) {
            return false;
        }
        if (check == null || term != checkedTerm || check.getNow(null) == Outcome.FAILED) {
            check = gate.recheck(leader, term).orElse(null);
            checkedTerm = term;
        } else if (check.isDone() && check.join() != Outcome.FAILED) {
            admittedTerm = term;
            return false;
        }
        return check != null && gate.canFollow(leader, term);
    }

    private boolean canFollow(String leader, long term) {
        if (term == admittedTerm) {
            return gate.canFollow(leader, term);
        }
        admittedTerm = term;
        return gate.admitsLeader(leader, term);
    }
}
