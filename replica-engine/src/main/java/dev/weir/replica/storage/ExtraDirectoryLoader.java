// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.LogException;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// Opens the directories of `data.extra.dirs`. Whatever is wrong with one of them, the node has the
/// others.
///
/// One that is new is formatted. One that the node had is not: an empty one is a disk that is not
/// mounted, or that was replaced, and an operator has to say which.
///
/// **Threading:** one thread.
final class ExtraDirectoryLoader {

    private static final Logger LOG = LoggerFactory.getLogger(ExtraDirectoryLoader.class);

    private final DataDirectoryConfig config;
    private final DirectoryPorts ports;
    private final DirectoryOpener opener;
    private final ExtraDirectoriesFile known;
    private final DataDirectory main;
    private final List<DataDirectory> open = new ArrayList<>();
    private final Map<Path, String> rejected = new LinkedHashMap<>();

    /// @param config of the main directory
    /// @param main open
    ExtraDirectoryLoader(
            DataDirectoryConfig config,
            DirectoryPorts ports,
            DirectoryOpener opener,
            ExtraDirectoriesFile known,
            DataDirectory main) {
        this.config = config;
        this.ports = ports;
        this.opener = opener;
        this.known = known;
        this.main = main;
    }

    /// Those that are not open.
    ///
    /// @param reasons by the ids of those that the node has had
    /// @param paths where those were
    /// @param unknown how many there are that it has not had
    record OfflineDirectories(
            SortedMap<UUID, String> reasons, SortedMap<UUID, Path> paths, int unknown) {}

    void open(List<Path> paths) {
        for (var path : paths) {
            try {
                open.add(open(path));
            } catch (RuntimeException e) {
                rejected.put(path, e.getMessage() + "");
            }
        }
    }

    /// Those that are open now.
    List<DataDirectory> opened() {
        return open;
    }

    private DataDirectory open(Path path) {
        var opened = openOrFormat(config.withPath(path));
        var id = opened.startupState().directoryId();
        for (var other : open) {
            if (other.startupState().directoryId().equals(id)) {
                opened.close();
                throw new StorageException.CopiedDirectory(path, other.path());
            }
        }
        if (!known.clearFailed(id) || opened.startupState().unverified()) {
            return opened;
        }
        // It could keep no mark of its failure: what it has in memory only must not pass for
        // durable.
        DiskFailureMarker.markUnverified(
                opened.disk(), path, "it had failed, and has kept no mark of that");
        opened.close();
        return openFormatted(config.withPath(path));
    }

    private DataDirectory openOrFormat(DataDirectoryConfig directoryConfig) {
        try {
            return openFormatted(directoryConfig);
        } catch (StorageException.NotFormatted _) {
            var path = directoryConfig.path();
            if (known.paths().containsValue(path)) {
                throw new StorageException.EmptyLogDir(path);
            }
            DataDirectory.format(
                    path,
                    path.resolve("metadata"),
                    new LogDirectoryIdentity(
                            directoryConfig.clusterId(),
                            directoryConfig.nodeId(),
                            UUID.randomUUID()));
            LOG.info("{} is new, and takes partitions from now on", path);
            return openFormatted(directoryConfig);
        }
    }

    private DataDirectory openFormatted(DataDirectoryConfig directoryConfig) {
        return opener.open(directoryConfig, ports, main.startupState().incarnation());
    }

    /// Says which are not there, and what to do.
    OfflineDirectories offline() {
        var paths = known.paths();
        for (var path : rejected.keySet()) {
            // The list may have been lost with the main directory's disk.
            ownIdentity(path).ifPresent(id -> paths.putIfAbsent(id, path));
        }
        open.forEach(directory -> paths.remove(directory.startupState().directoryId()));
        var reasons = new TreeMap<UUID, String>();
        var others = new LinkedHashMap<>(rejected);
        paths.forEach(
                (id, path) -> {
                    var reason = others.remove(path);
                    reasons.put(id, reason == null ? describeAbsence(path) : reason);
                });
        reasons.forEach(
                (id, reason) ->
                        LOG.error(
                                "A directory is not there, its partitions are offline: {}; if it is"
                                        + " gone for good, stop the node, remove the line of {}"
                                        + " from {}, and start it",
                                reason,
                                id,
                                known.file()));
        others.values().forEach(reason -> LOG.error("A directory is not used: {}", reason));
        return new OfflineDirectories(reasons, paths, others.size());
    }

    private String describeAbsence(Path path) {
        return open.stream().anyMatch(directory -> directory.path().equals(path))
                ? path + " has another directory's disk now"
                : path + " is not in data.extra.dirs";
    }

    private Optional<UUID> ownIdentity(Path path) {
        try {
            return DataDirectory.identityOf(path)
                    .filter(found -> found.clusterId().equals(config.clusterId()))
                    .filter(found -> found.nodeId() == config.nodeId())
                    .map(LogDirectoryIdentity::directoryId);
        } catch (StorageException | LogException _) {
            return Optional.empty();
        }
    }
}
