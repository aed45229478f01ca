// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// One node's view of the metadata quorum at a point in time. It is used only for display and
/// health checks.
///
/// @param clusterId the cluster id, which is also the Raft group id
/// @param nodeId this node's id
/// @param directoryId the id of this node's metadata directory
/// @param role this node's Raft role
/// @param leaderId the last known leader, if any
/// @param term this node's current Raft term
/// @param commitIndex the last index that this node knows to be committed
/// @param appliedIndex the last index applied on this node, counting Raft's internal entries
/// @param metadataOffset the offset of this node's image, which is the index of the last batch that
///   changed it
/// @param isActiveController whether this node is the active controller
/// @param isHealthy whether the Raft division is running; if not, the node is about to halt
/// @param voters the voters in the current configuration, sorted by node id
public record QuorumStatus(
        UUID clusterId,
        int nodeId,
        UUID directoryId,
        Role role,
        OptionalInt leaderId,
        long term,
        long commitIndex,
        long appliedIndex,
        long metadataOffset,
        boolean isActiveController,
        boolean isHealthy,
        List<VoterStatus> voters) {

    public QuorumStatus {
        voters = List.copyOf(voters);
    }

    /// A voter's Raft role.
    public enum Role {
        LEADER,
        FOLLOWER,
        CANDIDATE,
        /// The division is starting, paused for a snapshot, or closed.
        OUT
    }

    /// One voter in the Raft configuration.
    ///
    /// @param address the `host:port` that other voters connect to
    public record VoterStatus(int nodeId, UUID directoryId, String address) {}

    /// A voter's replication progress, as seen by the leader.
    ///
    /// @param matchIndex the last index that the node has, inclusive
    /// @param contactAgeMs milliseconds since the node last responded; 0 for the leader itself
    public record Progress(int nodeId, long matchIndex, long contactAgeMs) {}
}
