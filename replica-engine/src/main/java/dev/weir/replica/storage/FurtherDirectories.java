// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.LogException;
import dev.weir.log.checkpoint.DirectoryIdentity;
import dev.weir.log.checkpoint.FailedMarker;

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
final class FurtherDirectories {

    private static final Logger LOG = LoggerFactory.getLogger(FurtherDirectories.class);

    private final DataDirectoryConfig config;
    private final DirectoryPorts ports;
    private final DirectoryOpener opener;
    private final KnownDirectories known;
    private final DataDirectory main;
    private final List<DataDirectory> open = new ArrayList<>();
    private final Map<Path, String> refused = new LinkedHashMap<>();

    /// @param config of the main directory
    /// @param main open
    FurtherDirectories(
            DataDirectoryConfig config,
            DirectoryPorts ports,
            DirectoryOpener opener,
            KnownDirectories known,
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
    record Offline(SortedMap<UUID, String> reasons, SortedMap<UUID, Path> paths, int unknown) {}

    void open(List<Path> paths) {
        for (var path : paths) {
            try {
                open.add(open(path));
            } catch (RuntimeException e) {
                refused.put(path, e.getMessage() + "");
            }
        }
    }

    /// Those that are open now.
    List<DataDirectory> opened() {
        return open;
    }

    private DataDirectory open(Path path) {
        var opened = openOrFormat(config.at(path));
        var id = opened.start().directoryId();
        for (var other : open) {
            if (other.start().directoryId().equals(id)) {
                opened.close();
                throw new StorageException.CopiedDirectory(path, other.path());
            }
        }
        if (!known.restored(id) || opened.start().unproven()) {
            return opened;
        }
        // It could keep no mark of its failure: what it has in memory only must not pass for
        // durable.
        FailedMarker.suspect(opened.disk(), path, "it had failed, and has kept no mark of that");
        opened.close();
        return openFormatted(config.at(path));
    }

    private DataDirectory openOrFormat(DataDirectoryConfig at) {
        try {
            return openFormatted(at);
        } catch (StorageException.NotFormatted _) {
            var path = at.path();
            if (known.paths().containsValue(path)) {
                throw new StorageException.EmptyLogDir(path);
            }
            DataDirectory.format(
                    path,
                    path.resolve("metadata"),
                    new DirectoryIdentity(at.clusterId(), at.nodeId(), UUID.randomUUID()));
            LOG.info("{} is new, and takes partitions from now on", path);
            return openFormatted(at);
        }
    }

    private DataDirectory openFormatted(DataDirectoryConfig at) {
        return opener.open(at, ports, main.start().incarnation());
    }

    /// Says which are not there, and what to do.
    Offline offline() {
        var paths = known.paths();
        for (var path : refused.keySet()) {
            // The list may have been lost with the main directory's disk.
            ownIdentity(path).ifPresent(id -> paths.putIfAbsent(id, path));
        }
        open.forEach(one -> paths.remove(one.start().directoryId()));
        var reasons = new TreeMap<UUID, String>();
        var others = new LinkedHashMap<>(refused);
        paths.forEach(
                (id, path) -> {
                    var reason = others.remove(path);
                    reasons.put(id, reason == null ? absence(path) : reason);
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
        return new Offline(reasons, paths, others.size());
    }

    private String absence(Path path) {
        return open.stream().anyMatch(one -> one.path().equals(path))
                ? path + " has another directory's disk now"
                : path + " is not in data.extra.dirs";
    }

    private Optional<UUID> ownIdentity(Path path) {
        try {
            return DataDirectory.identityOf(path)
                    .filter(found -> found.clusterId().equals(config.clusterId()))
                    .filter(found -> found.nodeId() == config.nodeId())
                    .map(DirectoryIdentity::directoryId);
        } catch (StorageException | LogException _) {
            return Optional.empty();
        }
    }
}
