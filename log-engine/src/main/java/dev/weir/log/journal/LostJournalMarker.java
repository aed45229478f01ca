// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.disk.Disk;

import java.nio.file.Path;

/// The empty file `lost-journal`, which records that parts of the write-ahead journal were missing
/// when it was replayed after a crash. Any log of the directory may then lack acknowledged records.
/// The file remains until the logs have been recovered.
///
/// Not thread-safe: there must be a single writer per directory.
public final class LostJournalMarker {

    /// The name of the file in its data directory.
    public static final String FILE = "lost-journal";

    private LostJournalMarker() {}

    /// Durable on return.
    static void create(Disk disk, Path directory) {
        if (!exists(disk, directory)) {
            disk.create(directory.resolve(FILE)).close();
        }
        disk.syncDirectory(directory);
    }

    /// Returns whether the directory has the file.
    public static boolean exists(Disk disk, Path directory) {
        return disk.exists(directory.resolve(FILE));
    }

    /// Deletes the file if it exists. Not durable until the directory is synced.
    public static void delete(Disk disk, Path directory) {
        if (exists(disk, directory)) {
            disk.delete(directory.resolve(FILE));
        }
    }
}
