// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.DirectoryShortage;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.error.LogException;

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

/// Opens the directories in `data.extra.dirs` at startup. A directory that cannot be opened does
/// not affect the others.
///
/// A new directory is formatted automatically. A known directory that is now empty is not, because
/// its disk is either unmounted or replaced, and an operator must decide which.
///
/// Not thread-safe.
final class ExtraDirectoryLoader {

    private static final Logger LOG = LoggerFactory.getLogger(ExtraDirectoryLoader.class);

    private final DataDirectoryConfig config;
    private final DirectoryDependencies ports;
    private final DirectoryOpener opener;
    private final ExtraDirectoriesFile known;
    private final DataDirectory main;
    private final List<DataDirectory> open = new ArrayList<>();
    private final Map<Path, String> rejected = new LinkedHashMap<>();
    private final List<DirectoryShortage> shortages = new ArrayList<>();

    /// @param config the main directory's configuration
    /// @param main the main directory, already open
    ExtraDirectoryLoader(
            DataDirectoryConfig config,
            DirectoryDependencies ports,
            DirectoryOpener opener,
            ExtraDirectoriesFile known,
            DataDirectory main) {
        this.config = config;
        this.ports = ports;
        this.opener = opener;
        this.known = known;
        this.main = main;
    }

    /// The extra directories that could not be opened.
    ///
    /// @param reasons the cause for each previously known directory, by id
    /// @param paths the last known paths of those directories, by id
    /// @param unknown the number of directories that failed to open and were not known before
    /// @param shortages the formatted directories that lacked the space to be opened
    record OfflineDirectories(
            SortedMap<UUID, String> reasons,
            SortedMap<UUID, Path> paths,
            int unknown,
            List<DirectoryShortage> shortages) {}

    void open(List<Path> paths) {
        for (var path : paths) {
            try {
                open.add(open(path));
            } catch (RuntimeException e) {
                rejected.put(path, e.getMessage() + "");
                DirectoryShortage.of(path, e)
                        .filter(_ -> ownIdentity(path).isPresent())
                        .ifPresent(shortages::add);
            }
        }
    }

    /// Returns the directories that were opened.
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
        if (!known.isFailed(id) || opened.startupState().unverified()) {
            known.clearFailed(id);
            return opened;
        }
        // The directory could not record its own failure. Data that is only in the page cache must
        // not be treated as durable.
        try (opened) {
            DiskFailureMarker.markUnverified(
                    opened.disk(), path, "it had failed, and has kept no mark of that");
        }
        known.clearFailed(id);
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
            LOG.info("Formatted the new data directory {}; it can now host partitions", path);
            return openFormatted(directoryConfig);
        }
    }

    private DataDirectory openFormatted(DataDirectoryConfig directoryConfig) {
        return opener.open(directoryConfig, ports, main.startupState().incarnation());
    }

    /// Returns the directories that are offline, and logs each with its remedy.
    OfflineDirectories offline() {
        var paths = known.paths();
        for (var path : rejected.keySet()) {
            // The `log-dirs` file may have been lost with the main directory's disk.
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
                                "A data directory is unavailable and its partitions are offline:"
                                    + " {}. If it is permanently lost, stop the node, remove the"
                                    + " line for {} from {}, and start the node again",
                                reason,
                                id,
                                known.file()));
        others.values()
                .forEach(
                        reason ->
                                LOG.error(
                                        "Ignoring a data directory that cannot be opened: {}",
                                        reason));
        return new OfflineDirectories(reasons, paths, others.size(), List.copyOf(shortages));
    }

    private String describeAbsence(Path path) {
        return open.stream().anyMatch(directory -> directory.path().equals(path))
                ? path + " now contains a different data directory"
                : path + " is not in data.extra.dirs";
    }

    private Optional<UUID> ownIdentity(Path path) {
        try {
            return DataDirectory.identityOf(path)
                    .filter(found -> found.clusterId().equals(config.clusterId()))
                    .filter(found -> found.nodeId() == config.nodeId())
                    .map(LogDirectoryIdentity::directoryId);
        } catch (StorageException | LogException e) {
            return Optional.empty();
        }
    }
}
