// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.controller.core.ControllerSettings;
import dev.weir.metadata.quorum.peer.VoterConnections;

import io.micrometer.core.instrument.MeterRegistry;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// The configuration of one node's member of the metadata quorum.
///
/// @param directory the formatted metadata directory
/// @param nodeId this node's id, which must match the directory's
/// @param clusterId the expected cluster id, or null to accept the directory's
/// @param listener the address on which this node accepts connections from other voters
/// @param voters all voters including this node, or empty for a single-node quorum. Used only at
///   the first start; afterwards the stored Raft configuration applies.
/// @param tuning the timeouts and limits
/// @param meters the registry for Ratis metrics
/// @param isJoining whether a member without a log waits to be added to an existing quorum,
///   regardless of `voters`
/// @param connections the security of the listener and of the connections to other voters
public record QuorumConfig(
        Path directory,
        int nodeId,
        @Nullable UUID clusterId,
        Listener listener,
        List<Voter> voters,
        Tuning tuning,
        MeterRegistry meters,
        boolean isJoining,
        VoterConnections connections) {

    public QuorumConfig {
        voters = List.copyOf(voters);
    }

    /// The quorum's listen address. Ratis cannot share a port with the broker's services.
    ///
    /// @param host the bind address
    /// @param port the port, or 0 for any free port, which only a single-node quorum can use
    public record Listener(String host, int port) {

        public Listener {
            if (port < 0 || port > 65_535) {
                throw new IllegalArgumentException(
                        "quorum port " + port + " is not between 0 and 65535");
            }
        }
    }

    /// The identity and address of a voter.
    ///
    /// @param directoryId the id of its metadata directory. It is part of the Raft peer id, so a
    ///   replaced disk is a new voter.
    /// @param host the host that other voters connect to
    /// @param port its quorum port
    public record Voter(int nodeId, UUID directoryId, String host, int port) {}

    /// The quorum's timeouts and limits.
    ///
    /// @param electionTimeoutMs the lower bound of the election timeout. The upper bound is 1.5
    ///   times this value, and the heartbeat interval is half of it.
    /// @param ballastBytes the space that is kept for the metadata in case another program fills
    ///   the disk; 0 keeps none
    public record Tuning(
            int electionTimeoutMs,
            SnapshotConfig snapshots,
            HistoryConfig history,
            long ballastBytes,
            ControllerSettings controller) {

        /// Returns the upper bound of the election timeout. A voter that does not respond for
        /// longer is considered unavailable.
        int maxElectionTimeoutMs() {
            return electionTimeoutMs + electionTimeoutMs / 2;
        }
    }

    /// Controls when snapshots are taken and the log before them is purged.
    ///
    /// @param entries the number of new log entries that triggers a snapshot
    /// @param retainedEntries the number of entries kept before the snapshot, so that a briefly
    ///   disconnected voter can catch up without one
    /// @param intervalMs the interval of periodic snapshots, which are taken only if entries have
    ///   been applied since the last
    /// @param segmentBytes the size of a log segment; only whole segments are purged
    public record SnapshotConfig(
            int entries, int retainedEntries, long intervalMs, int segmentBytes) {

        /// The production defaults.
        public static final SnapshotConfig DEFAULT =
                new SnapshotConfig(10_000, 5_000, 10 * 60_000, 8 << 20);
    }

    /// The retention limits of the metadata history.
    ///
    /// @param retentionMs how long applied batches are kept (`metadata.history.ms`)
    /// @param retentionBytes the maximum size on disk (`metadata.history.bytes`)
    public record HistoryConfig(long retentionMs, long retentionBytes) {}
}
