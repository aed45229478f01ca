// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// The file `log-dirs` in a node's data directory: which further directories it has. Without it one
/// that is not mounted could not be told from one that never was, and its partitions would count as
/// lost. It also says which of them failed: a disk that takes nothing keeps no mark of that itself.
///
/// Text, a line for each: directory id, `failed` if it did, path. An operator who gives a directory
/// up removes its line.
///
/// **Threading:** any thread.
final class ExtraDirectoriesFile {

    /// Name of the file.
    static final String FILE = "log-dirs";

    private static final int MAX_BYTES = 1 << 20;
    private static final String FAILED = "failed ";

    private final Disk disk;
    private final Path main;

    // Guarded by this.
    private final TreeMap<UUID, Path> paths = new TreeMap<>();
    private final TreeSet<UUID> failed = new TreeSet<>();
    private String written;

    /// Reads the file. None are known where there is none.
    ///
    /// @param main the node's data directory
    /// @throws StorageException.CorruptLogDirs the file is not what was written
    ExtraDirectoriesFile(Disk disk, Path main) {
        this.disk = disk;
        this.main = main;
        var bytes = CheckpointFile.readBytes(disk, file(), MAX_BYTES).orElse(new byte[0]);
        written = new String(bytes, StandardCharsets.UTF_8);
        written.lines().forEach(this::read);
    }

    private void read(String line) {
        var separator = Math.max(0, line.indexOf(' '));
        var rest = line.substring(separator).strip();
        try {
            var id = UUID.fromString(line.substring(0, separator));
            var isFailed = rest.startsWith(FAILED);
            paths.put(id, Path.of(isFailed ? rest.substring(FAILED.length()) : rest));
            if (isFailed) {
                failed.add(id);
            }
        } catch (IllegalArgumentException _) {
            throw new StorageException.CorruptLogDirs(file(), line);
        }
    }

    /// Where it is.
    Path file() {
        return main.resolve(FILE);
    }

    /// Where each was last, by its id.
    synchronized SortedMap<UUID, Path> paths() {
        return new TreeMap<>(paths);
    }

    /// Whether it had failed. It no longer has.
    synchronized boolean clearFailed(UUID directoryId) {
        return failed.remove(directoryId);
    }

    /// It failed. Durable on return.
    synchronized void markFailed(UUID directoryId) {
        failed.add(directoryId);
        write();
    }

    /// The node is registered with these. Durable on return.
    synchronized void onRegistered(Map<UUID, Path> directories) {
        paths.clear();
        paths.putAll(directories);
        write();
    }

    private void write() {
        var text = new StringBuilder();
        paths.forEach(
                (id, path) -> {
                    var state = failed.contains(id) ? FAILED : "";
                    text.append(id).append(' ').append(state).append(path).append('\n');
                });
        var next = text.toString();
        if (!next.equals(written)) {
            CheckpointFile.replace(disk, main, FILE, next.getBytes(StandardCharsets.UTF_8));
            written = next;
        }
    }
}
