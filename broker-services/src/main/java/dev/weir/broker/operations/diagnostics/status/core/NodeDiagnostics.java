// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.common.StableConstants;
import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// The part of a node's status report that describes its problems: stalled work, metadata lag,
/// faulty replicas, failing requests and unreachable peers. It holds only measurements; the health
/// evaluator applies the thresholds. Immutable.
///
/// @param controller present if the node is the active controller
/// @param oldestWorkMs how long the oldest flush, queued task or file system query has been waiting
/// @param metadataLagMs how long the node has lacked a metadata change that another node had, or
///   has not applied one to its replicas; 0 if it is up to date
/// @param replicaFaults at most one for each kind
/// @param failingRequests at most one for each reason
/// @param unreachable the addresses of other nodes that this node cannot reach
/// @param problems raised by the node's components
public record NodeDiagnostics(
        Optional<ControllerView> controller,
        long oldestWorkMs,
        long metadataLagMs,
        List<ReplicaFault> replicaFaults,
        List<FailingRequests> failingRequests,
        List<UnreachablePeer> unreachable,
        List<NodeProblem> problems) {

    /// The state of the metadata quorum as reported by the active controller.
    ///
    /// @param metadataOffset the offset of the controller's metadata image
    /// @param voters all voters, including the controller
    public record ControllerView(long term, long metadataOffset, List<Voter> voters) {}

    /// One voter of the metadata quorum.
    ///
    /// @param address its quorum address, `host:port`
    /// @param contactAgeMs time since it last responded; empty if it has not in this term
    public record Voter(int nodeId, String address, OptionalLong contactAgeMs) {}

    /// The replicas of a node that have the same fault.
    ///
    /// @param count how many have it
    /// @param example the one that has had it longest
    /// @param durationMs how long `example` has had it, at least
    public record ReplicaFault(Kind kind, int count, TopicIdPartition example, long durationMs) {

        /// The fault of a replica.
        @StableConstants
        public enum Kind {
            /// The replica is the leader and has uncommitted records, but its high watermark has
            /// not advanced.
            STALLED,
            /// The replica rejected an append in the last few seconds for lack of disk space.
            FULL,
            /// The replica cannot be opened or does not accept requests.
            OFFLINE,
            /// Some of its records are corrupt and not repaired yet.
            CORRUPT,
            /// The replica has committed records that its leader lacks.
            AHEAD
        }
    }

    /// Client requests that keep failing through no fault of the client.
    ///
    /// @param reason as in `docs/reference/errors.md`
    /// @param durationMs from the first to the latest failure of the current series
    public record FailingRequests(String reason, long durationMs) {}

    /// An address of another node at which all recent probes failed.
    ///
    /// @param durationMs from the start of the first failed probe to the end of the latest; 0 after
    ///   only one
    public record UnreachablePeer(int nodeId, Listener listener, long durationMs) {}

    /// Which of a node's addresses is probed.
    public enum Listener {
        INTERNAL,
        CLIENT
    }
}
