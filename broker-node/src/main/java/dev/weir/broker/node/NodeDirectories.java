// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import dev.weir.address.VoterConfig;
import dev.weir.broker.cluster.controller.KnownNodeAddresses;
import dev.weir.broker.cluster.formation.InitialVotersFile;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.ConfigException;
import dev.weir.common.TopicIdPartition;
import dev.weir.diskspace.Ballast;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.RealDisk;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.VoterDirectory;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.replica.storage.StorageException;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Stream;

/// Formats a node's data and metadata directories, like `kafka-storage format`, and inspects them
/// without loading the logs that they contain. The methods block on disk I/O.
public record NodeDirectories(BrokerConfig config) {

    private static final long START_BYTES = 128 << 10;
    private static final int START_INODES = 2;
    private static final long SPACE_CHECK_MS = 1_000;

    /// Returns whether both the data directory and the metadata directory are formatted.
    public boolean isFormatted() {
        return DataDirectory.identityOf(config.dataDir()).isPresent()
                && MetadataQuorum.identityOf(config.metadataDir()).isPresent();
    }

    /// Returns `cluster.id`, or else the id in the directories. An empty node with
    /// `cluster.initial.nodes` gets a random one, until it learns another (ADR 0038).
    ///
    /// @throws StorageException.NotFormatted for any other empty node
    public UUID clusterId() {
        if (config.isClusterIdConfigured()) {
            return config.clusterId();
        }
        var stored =
                DataDirectory.identityOf(config.dataDir()).map(LogDirectoryIdentity::clusterId);
        if (config.initialNodes().isEmpty()) {
            return stored.orElseThrow(() -> new StorageException.NotFormatted(config.dataDir()));
        }
        return stored.or(
                        () ->
                                MetadataQuorum.identityOf(config.metadataDir())
                                        .map(DirectoryIdentity::clusterId))
                .orElseGet(UUID::randomUUID);
    }

    /// Formats the empty directories of a node with `cluster.initial.nodes`, and completes a
    /// [#changeClusterId]. Can be repeated after a crash.
    public void prepareStatic(UUID clusterId) {
        if (!config.isClusterIdConfigured()
                && !new InitialVotersFile(config.dataDir()).exists()
                && !hasClusterData()) {
            config.extraDataDirs().forEach(path -> changeClusterId(path, clusterId));
            if (MetadataQuorum.identityOf(config.metadataDir())
                    .filter(found -> !found.clusterId().equals(clusterId))
                    .isPresent()) {
                new VoterDirectory(config.metadataDir())
                        .changeClusterId(config.nodeId(), clusterId);
            }
        }
        var _ = format(clusterId);
    }

    /// Gives another cluster id to a stopped node that has never belonged to a cluster. It is
    /// stored in `data.dir`, from where the next start copies it. Durable on return.
    public void changeClusterId(UUID clusterId) {
        changeClusterId(config.dataDir(), clusterId);
    }

    private void changeClusterId(Path path, UUID clusterId) {
        var disk = new RealDisk();
        if (LogDirectoryIdentity.read(disk, path)
                        instanceof LogDirectoryIdentity.ReadOutcome.Present(var found)
                && found.nodeId() == config.nodeId()
                && !found.clusterId().equals(clusterId)) {
            try (var _ = disk.lock(path)) {
                LogDirectoryIdentity.changeClusterId(disk, path, clusterId);
            }
        }
    }

    /// Writes the cluster, node and directory ids into the directories that are not formatted yet,
    /// so a node that lost one of its two disks keeps the other. Durable on return.
    ///
    /// If another process formats a directory at the same time, this call either adopts its result
    /// or fails because the directory is locked.
    ///
    /// @param clusterId must be the same on every node
    /// @return this node's entry for `quorum.voters`
    /// @throws ConfigException if a directory belongs to another node or cluster
    public VoterConfig format(UUID clusterId) {
        var data = DataDirectory.identityOf(config.dataDir());
        var metadata = MetadataQuorum.identityOf(config.metadataDir());
        data.ifPresent(
                found ->
                        requireOwner(
                                config.dataDir(), clusterId, found.clusterId(), found.nodeId()));
        metadata.ifPresent(
                found ->
                        requireOwner(
                                config.metadataDir(),
                                clusterId,
                                found.clusterId(),
                                found.nodeId()));
        // The data directory comes first, because it contains the metadata directory by default.
        if (data.isEmpty()) {
            formatData(clusterId);
        }
        var identity = metadata.orElseGet(() -> formatMetadata(clusterId));
        return new VoterConfig(
                config.nodeId(), config.quorumAdvertisedAddress(), identity.directoryId());
    }

    private void formatData(UUID clusterId) {
        var path = config.dataDir();
        try {
            DataDirectory.format(
                    path,
                    config.metadataDir(),
                    new LogDirectoryIdentity(clusterId, config.nodeId(), UUID.randomUUID()));
        } catch (StorageException.AlreadyFormatted | StorageException.NotEmpty e) {
            var found = DataDirectory.identityOf(path).orElseThrow(() -> e);
            requireOwner(path, clusterId, found.clusterId(), found.nodeId());
        }
    }

    private DirectoryIdentity formatMetadata(UUID clusterId) {
        var path = config.metadataDir();
        try {
            return MetadataQuorum.format(path, clusterId, config.nodeId());
        } catch (QuorumException.NotEmpty e) {
            var found = MetadataQuorum.identityOf(path).orElseThrow(() -> e);
            requireOwner(path, clusterId, found.clusterId(), found.nodeId());
            return found;
        }
    }

    private void requireOwner(Path path, UUID clusterId, UUID foundClusterId, int foundNodeId) {
        if (!foundClusterId.equals(clusterId) || foundNodeId != config.nodeId()) {
            throw new ConfigException(
                    "%s already belongs to node %d of cluster %s, but this is node %d of cluster %s: correct the id, or use an empty directory"
                            .formatted(
                                    path, foundNodeId, foundClusterId, config.nodeId(), clusterId));
        }
    }

    /// Waits until the data directory can write the state files that a start needs, if necessary by
    /// releasing its ballast.
    ///
    /// @param onWaiting runs once if the disk is full and no ballast remains
    public void awaitSpace(Runnable onWaiting) throws InterruptedException {
        var ballast = new Ballast(config.dataDir());
        for (int attempt = 0; !ballast.makeRoom(START_BYTES, START_INODES); attempt++) {
            if (attempt == 0) {
                onWaiting.run();
            }
            Thread.sleep(SPACE_CHECK_MS);
        }
    }

    /// Returns the number of partition directories in all data directories.
    public long countPartitions() {
        var disk = new RealDisk();
        return Stream.concat(Stream.of(config.dataDir()), config.extraDataDirs().stream())
                .filter(disk::isDirectory)
                .flatMap(directory -> disk.list(directory).stream())
                .map(entry -> String.valueOf(entry.getFileName()))
                .filter(name -> TopicIdPartition.ofDirectoryName(name).isPresent())
                .count();
    }

    /// Returns whether any directory shows that the node has belonged to a cluster.
    public boolean hasClusterData() {
        var metadata = new VoterDirectory(config.metadataDir());
        return metadata.runsMember(false)
                || metadata.wasEverRemoved()
                || Files.exists(config.dataDir().resolve(KnownNodeAddresses.FILE))
                || countPartitions() > 0;
    }
}
