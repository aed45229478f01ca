// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.diskspace.DiskShortage;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.FileRewriter;
import dev.weir.metadata.identity.MetadataDirectory;

import java.nio.file.Path;

/// Sizes the ballast of a metadata directory, and releases it for the writes of Ratis, which cannot
/// be repeated after a failure (ADR 0047). Thread-safe; the methods block on the disk.
public final class MetadataDiskReserve {

    /// Each term adds a log segment, so this covers more than twenty elections.
    private static final int BALLAST_INODES = 32;

    /// The free bytes that Ratis needs to start or to begin a term, for a preallocated log segment
    /// and small files.
    public static final long RATIS_BYTES = 2L << 20;

    /// The free inodes that Ratis needs at the same times.
    public static final int RATIS_INODES = 4;

    private MetadataDiskReserve() {}

    /// Creates or restores the ballast if the disk has space for it.
    ///
    /// @param ballastBytes its size; 0 disables it
    static void refill(MetadataDirectory directory, long ballastBytes) {
        if (ballastBytes > 0) {
            directory.ballast().refill(ballastBytes, BALLAST_INODES);
        }
    }

    /// Frees the space for a new log segment, and returns whether that was possible.
    static boolean makeRoomForRatis(MetadataDirectory directory) {
        return directory.ballast().makeRoom(RATIS_BYTES, RATIS_INODES);
    }

    /// Like [#makeRoomForRatis], before a start.
    ///
    /// @throws QuorumException.Io caused by a [DiskShortage], if the ballast does not suffice
    static void requireRoomForRatis(MetadataDirectory directory) {
        if (!makeRoomForRatis(directory)) {
            throw new QuorumException.Io(
                    directory.path(), "write the metadata log in", DiskShortage.error());
        }
    }

    /// Runs [FileRewriter#rewrite]. A file system that never overwrites data needs space for a
    /// second copy, so a failure for lack of space releases that much for the next attempt.
    static void rewrite(MetadataDirectory directory, Path file) {
        try {
            FileRewriter.rewrite(file);
        } catch (QuorumException e) {
            if (DiskShortage.isCauseOf(e)) {
                var _ = directory.ballast().makeRoom(file.toFile().length() + RATIS_BYTES, 0);
            }
            throw e;
        }
    }
}
