// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Reads and writes the `log-dirs` file in the main data directory, which lists the node's extra
/// data directories and marks those that have failed.
///
/// Without the list, an unmounted disk would look like a new directory, and its partitions would
/// count as lost. Failures are recorded here because a disk that rejects writes cannot record its
/// own.
///
/// The file is text, with one line per directory: its id, `failed` if it has failed, and its path.
/// An operator abandons a directory by removing its line.
///
/// Thread-safe.
final class ExtraDirectoriesFile {

    static final String FILE = "log-dirs";

    private static final int MAX_BYTES = 1 << 20;
    private static final String FAILED = "failed ";

    private final Disk disk;
    private final Path main;

    @GuardedBy("this")
    private final TreeMap<UUID, Path> paths = new TreeMap<>();

    @GuardedBy("this")
    private final TreeSet<UUID> failed = new TreeSet<>();

    @GuardedBy("this")
    private String written;

    /// Reads the file. A missing file means that there are no known extra directories.
    ///
    /// @param main the node's main data directory
    /// @throws StorageException.CorruptLogDirs if the file cannot be parsed
    ExtraDirectoriesFile(Disk disk, Path main) {
        this.disk = disk;
        this.main = main;
        var bytes = CheckpointFile.readBytes(disk, file(), MAX_BYTES).orElse(new byte[0]);
        written = new String(bytes, StandardCharsets.UTF_8);
        for (var line : written.lines().toList()) {
            read(line);
        }
    }

    @GuardedBy("this")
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

    Path file() {
        return main.resolve(FILE);
    }

    /// Returns the last known path of each directory, by id.
    synchronized SortedMap<UUID, Path> paths() {
        return new TreeMap<>(paths);
    }

    synchronized boolean isFailed(UUID directoryId) {
        return failed.contains(directoryId);
    }

    /// Clears a directory's failure mark in memory.
    synchronized void clearFailed(UUID directoryId) {
        failed.remove(directoryId);
    }

    /// Marks a directory as failed. Durable on return.
    synchronized void markFailed(UUID directoryId) {
        failed.add(directoryId);
        write();
    }

    /// Replaces the list with the directories that the node has registered with. Durable on return.
    synchronized void onRegistered(Map<UUID, Path> directories) {
        paths.clear();
        paths.putAll(directories);
        write();
    }

    @GuardedBy("this")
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
