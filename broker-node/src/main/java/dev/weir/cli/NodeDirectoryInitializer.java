// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.VoterConfig;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.replica.storage.DataDirectory;

import java.nio.file.Path;
import java.util.UUID;

/// Formats a node's data and metadata directories by writing its cluster, node and directory ids.
///
/// The data directory is formatted first, because each directory must be empty and the metadata
/// directory is inside the data directory by default. A directory that is already formatted is left
/// unchanged, so a node that lost one of its two disks keeps the other.
final class NodeDirectoryInitializer {

    private NodeDirectoryInitializer() {}

    /// Formats the directories that are not formatted yet. Durable on return. The configuration
    /// need not list any voters.
    ///
    /// @param clusterId must be the same on every node
    /// @return this node's entry for `quorum.voters`
    /// @throws CommandFailedException if both directories are already formatted, or one belongs to
    ///   another node or cluster
    static VoterConfig format(BrokerConfig config, UUID clusterId) {
        boolean wasFormatted =
                DataDirectory.identityOf(config.dataDir()).isPresent()
                        && MetadataQuorum.identityOf(config.metadataDir()).isPresent();
        var voter = ensureFormatted(config, clusterId);
        if (wasFormatted) {
            throw new CommandFailedException(
                    config.dataDir()
                            + " is already formatted: start the node with 'weir server', or use an"
                            + " empty directory");
        }
        return voter;
    }

    /// Like [#format], but also succeeds if both directories are already formatted.
    static VoterConfig ensureFormatted(BrokerConfig config, UUID clusterId) {
        var data = DataDirectory.identityOf(config.dataDir());
        var metadata = MetadataQuorum.identityOf(config.metadataDir());
        data.ifPresent(
                found ->
                        requireOwnedByNode(
                                config, clusterId, found.clusterId(), found.nodeId(), true));
        metadata.ifPresent(
                found ->
                        requireOwnedByNode(
                                config, clusterId, found.clusterId(), found.nodeId(), false));
        if (data.isEmpty()) {
            DataDirectory.format(
                    config.dataDir(),
                    config.metadataDir(),
                    new LogDirectoryIdentity(clusterId, config.nodeId(), UUID.randomUUID()));
        }
        var identity =
                metadata.orElseGet(
                        () ->
                                MetadataQuorum.format(
                                        config.metadataDir(), clusterId, config.nodeId()));
        return new VoterConfig(
                config.nodeId(), config.quorumAdvertisedAddress(), identity.directoryId());
    }

    private static void requireOwnedByNode(
            BrokerConfig config, UUID clusterId, UUID foundCluster, int foundNode, boolean isData) {
        Path path = isData ? config.dataDir() : config.metadataDir();
        if (!foundCluster.equals(clusterId) || foundNode != config.nodeId()) {
            throw new CommandFailedException(
                    "%s already belongs to node %d of cluster %s: use an empty directory"
                            .formatted(path, foundNode, foundCluster));
        }
    }
}
