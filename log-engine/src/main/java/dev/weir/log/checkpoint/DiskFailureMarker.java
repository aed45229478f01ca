// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.checkpoint;

import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Reads and writes the marker files that record an I/O error in a data directory, so that a
/// restarted node does not trust data that may never have reached the disk.
///
/// After a failed flush, the kernel marks the unwritten pages clean. A restarted process would read
/// them from the page cache, flush them successfully and wrongly consider them durable. Two files
/// prevent this:
///
/// - `failed` keeps the directory from being opened until an operator removes it. It is not written
///   if the error was a lack of space.
/// - `unproven` remains until the logs have been recovered without treating data above their
///   recovery points as durable. A log that is too corrupt for that gets the file in its own
///   directory.
///
/// Each contains the first error as one line of text. The file's modification time is the time of
/// the failure.
///
/// Not thread-safe: there must be a single writer per directory.
public final class DiskFailureMarker {

    /// The name of the marker that an operator must remove.
    public static final String FILE = "failed";

    /// The name of the marker that remains until the logs have been recovered.
    public static final String UNVERIFIED_FILE = "unproven";

    private static final int MAX_TEXT_BYTES = 1024;

    private DiskFailureMarker() {}

    /// Writes the markers on a best-effort basis, ignoring I/O errors. Even if the flush fails, a
    /// process that starts before the next reboot finds them in the page cache.
    ///
    /// @param disk the underlying disk, not the fail-stop wrapper, which rejects all writes after
    ///   the failure
    /// @param needsRepair whether to write `failed` as well as `unproven`
    public static void write(Disk disk, Path directory, String reason, boolean needsRepair) {
        for (var name : needsRepair ? List.of(UNVERIFIED_FILE, FILE) : List.of(UNVERIFIED_FILE)) {
            try {
                writeFile(disk, directory.resolve(name), reason);
            } catch (LogException _) {
                // The disk has failed, and that has already been reported.
            }
        }
        try {
            disk.syncDirectory(directory);
        } catch (LogException _) {
            // The disk has failed, and that has already been reported.
        }
    }

    /// Writes only the `unproven` marker, for a directory that works again but could not record its
    /// failure at the time. Durable on return.
    public static void markUnverified(Disk disk, Path directory, String reason) {
        writeFile(disk, directory.resolve(UNVERIFIED_FILE), reason);
        disk.syncDirectory(directory);
    }

    private static void writeFile(Disk disk, Path path, String reason) {
        if (disk.exists(path)) {
            return;
        }
        try (var file = disk.create(path)) {
            var text = reason.replaceAll("\\s+", " ").getBytes(StandardCharsets.UTF_8);
            var length = Math.min(text.length, MAX_TEXT_BYTES);
            file.write(0, ByteBuffer.wrap(text, 0, length));
            file.flush();
        }
    }

    /// Returns whether the directory has failed and its logs have not been recovered since.
    public static boolean isUnverified(Disk disk, Path directory) {
        return disk.exists(directory.resolve(UNVERIFIED_FILE));
    }

    /// Removes the `unproven` marker after the logs have been recovered. Durable on return.
    public static void markVerified(Disk disk, Path directory) {
        if (isUnverified(disk, directory)) {
            disk.delete(directory.resolve(UNVERIFIED_FILE));
        }
        disk.syncDirectory(directory);
    }

    /// Returns the error recorded in the `failed` marker, or empty if there is no marker.
    public static Optional<String> read(Disk disk, Path directory) {
        return CheckpointFile.readBytes(disk, directory.resolve(FILE), MAX_TEXT_BYTES)
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }
}
