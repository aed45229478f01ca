// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.baseline;

import static dev.weir.common.feature.FeatureLevels.MIN_WEIR_VERSION_LEVEL;

import dev.weir.address.HostPort;
import dev.weir.broker.cluster.controller.KnownNodeAddresses;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.node.baseline.PeerLevelProbe.Peer;
import dev.weir.common.Endpoint;
import dev.weir.metadata.baseline.BaselineMigration;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.VoterDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Decides whether a node may start although its cluster may be below the baseline, the lowest
/// feature level at which this version runs. The check changes no file, so the previous version can
/// start again after a refusal.
///
/// The node's own metadata log is not enough to decide: an observer has none, and the cluster may
/// have raised its level while the node was down. The check therefore also asks the other nodes.
/// The methods block.
///
/// The check finds only nodes that respond. If a node of an older version starts later, it either
/// halts at the new level, or is the controller and rejects the registration of the new nodes.
public final class BaselineCheck {

    /// An empty file in the data directory of a node that has registered at the baseline or above.
    /// It saves later starts the check.
    static final String PASSED_FILE = "baseline";

    private static final Logger LOG = LoggerFactory.getLogger(BaselineCheck.class);

    private BaselineCheck() {}

    /// Returns why the node must not start and what the operator must do, or empty if it may start.
    ///
    /// @param probe returns the nodes that run at the given internal addresses
    public static Optional<String> findRefusal(
            BrokerConfig config, Function<List<Endpoint>, List<Peer>> probe) {
        if (Files.exists(config.dataDir().resolve(PASSED_FILE))) {
            return Optional.empty();
        }
        var stored = new VoterDirectory(config.metadataDir()).peekImage();
        return Peer.levelOf(stored) >= MIN_WEIR_VERSION_LEVEL
                ? Optional.empty()
                : findRefusal(stored, probe.apply(otherNodes(config, stored)));
    }

    /// A level is never lowered, so the highest one that any node knows is the cluster's. If none
    /// is known, the node starts, and the controller checks the level when the node registers.
    static Optional<String> findRefusal(ClusterImage stored, List<Peer> running) {
        int level =
                IntStream.concat(
                                IntStream.of(Peer.levelOf(stored)),
                                running.stream().mapToInt(Peer::level))
                        .max()
                        .orElseThrow();
        if (level == Peer.UNKNOWN_LEVEL || level >= MIN_WEIR_VERSION_LEVEL) {
            return Optional.empty();
        }
        var older =
                running.stream()
                        .filter(peer -> !peer.canMigrate())
                        .map(peer -> peer.address().toString())
                        .collect(Collectors.joining(", "));
        if (older.isEmpty()) {
            return BaselineMigration.findObstacle(stored);
        }
        return Optional.of(
                "the cluster is at feature level %1$d, but this version of Weir needs level %2$d, and an older version is running at %3$s. If all nodes have release 0.1.0, run 'weir cluster upgrade --finalize' and start this node again. Otherwise, stop all nodes and then start them with this version, which migrates the cluster to level %2$d. The previous version can still start on this node"
                        .formatted(level, MIN_WEIR_VERSION_LEVEL, older));
    }

    private static List<Endpoint> otherNodes(BrokerConfig config, ClusterImage stored) {
        var bootstrap = config.bootstrapAddresses().stream().map(HostPort::toEndpoint).toList();
        var registered =
                stored.brokers().all().stream()
                        .filter(broker -> broker.nodeId() != config.nodeId())
                        .map(broker -> broker.registration().internalEndpoint());
        var own = config.internalAdvertisedAddress().toEndpoint();
        return Stream.concat(
                        registered,
                        new KnownNodeAddresses(config.dataDir(), bootstrap).all().stream())
                .filter(address -> !address.equals(own))
                .distinct()
                .toList();
    }

    /// Records that a controller has accepted the node's registration, which proves that the
    /// cluster has reached the baseline. If the file is lost, the next start repeats the check.
    public static void markPassed(Path dataDir) {
        var file = dataDir.resolve(PASSED_FILE);
        try {
            if (!Files.exists(file)) {
                Files.createFile(file);
            }
        } catch (IOException e) {
            LOG.debug("Failed to create {}", file, e);
        }
    }
}
