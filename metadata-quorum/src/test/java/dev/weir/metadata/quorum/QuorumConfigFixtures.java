// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.controller.core.ControllerSettings;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.peer.VoterAdmissionGate;
import dev.weir.metadata.quorum.peer.VoterConnections;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// Builds quorum configurations for tests. They use production settings unless a test overrides
/// them, and have no ballast.
final class QuorumConfigFixtures {

    private static final int ELECTION_TIMEOUT_MS = 800;
    private static final QuorumConfig.HistoryConfig HISTORY =
            new QuorumConfig.HistoryConfig(24 * 3_600_000L, 256L << 20);

    private QuorumConfigFixtures() {}

    /// Returns an admission gate for a log that is started without a metadata image.
    static VoterAdmissionGate gate(MetadataDirectory directory, HaltCallback halt) {
        return new VoterAdmissionGate(
                directory,
                VoterConnections.PLAINTEXT,
                () -> ClusterImage.EMPTY,
                _ -> new ImageLookupResult.Unavailable(0, 0),
                halt);
    }

    /// Returns the configuration of a single voter on any free loopback port.
    static QuorumConfig singleVoter(Path directory, int nodeId) {
        return singleVoter(directory, nodeId, 0, new SimpleMeterRegistry());
    }

    /// Returns the configuration of a single voter on a loopback port.
    ///
    /// @param port the port, or 0 for any free port
    static QuorumConfig singleVoter(Path directory, int nodeId, int port, MeterRegistry meters) {
        return new QuorumConfig(
                directory,
                nodeId,
                null,
                new QuorumConfig.Listener("127.0.0.1", port),
                List.of(),
                tuning(QuorumConfig.SnapshotConfig.DEFAULT),
                meters,
                false,
                VoterConnections.PLAINTEXT);
    }

    static QuorumConfig.Tuning tuning(QuorumConfig.SnapshotConfig snapshots) {
        return tuning(ELECTION_TIMEOUT_MS, snapshots);
    }

    static QuorumConfig.Tuning tuning(
            int electionTimeoutMs, QuorumConfig.SnapshotConfig snapshots) {
        return new QuorumConfig.Tuning(
                electionTimeoutMs, snapshots, HISTORY, 0, ControllerSettings.DEFAULT);
    }

    static QuorumConfig.Tuning tuning(ControllerSettings controller) {
        return new QuorumConfig.Tuning(
                ELECTION_TIMEOUT_MS, QuorumConfig.SnapshotConfig.DEFAULT, HISTORY, 0, controller);
    }

    /// Returns a copy of `config` with the given tuning.
    static QuorumConfig with(QuorumConfig.Tuning tuning, QuorumConfig config) {
        return new QuorumConfig(
                config.directory(),
                config.nodeId(),
                config.clusterId(),
                config.listener(),
                config.voters(),
                tuning,
                config.meters(),
                false,
                VoterConnections.PLAINTEXT);
    }

    /// Returns a copy of `config` with the given voters.
    static QuorumConfig with(List<QuorumConfig.Voter> voters, QuorumConfig config) {
        return new QuorumConfig(
                config.directory(),
                config.nodeId(),
                config.clusterId(),
                config.listener(),
                voters,
                config.tuning(),
                config.meters(),
                false,
                VoterConnections.PLAINTEXT);
    }

    /// Returns a copy of `config` with the given expected cluster ID.
    static QuorumConfig with(UUID clusterId, QuorumConfig config) {
        return new QuorumConfig(
                config.directory(),
                config.nodeId(),
                clusterId,
                config.listener(),
                config.voters(),
                config.tuning(),
                config.meters(),
                false,
                VoterConnections.PLAINTEXT);
    }
}
