// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFileNames;

import org.jspecify.annotations.Nullable;

import java.util.OptionalLong;

/// Saves the batches that crash recovery finds in the write-ahead journal but cannot write back to
/// their segment, because the segment is lost or corrupt.
///
/// The batches go to the quarantine, where a node keeps records that it does not serve but that an
/// operator can read. Each contiguous range of batches is saved as one segment file, without an
/// index.
///
/// Not thread-safe.
final class QuarantinedEntries implements AutoCloseable {
    private final JournalFrame.SegmentKey segment;
    private final PartitionFiles staging;
    private final Disk disk;
    private final boolean isPending;

    private @Nullable DiskFile file;

    /// The positions in the original segment at which [#file] starts and ends.
    private int startPosition;

    private int endPosition;
    private long endOffset;

    /// Creates the staging directory, which the next start deletes if it is left over.
    ///
    /// @param isPending whether the replica will be refilled or salvaged
    QuarantinedEntries(PartitionFiles log, JournalFrame.Entry first, boolean isPending) {
        this.segment = first.segment();
        this.disk = log.context().disk();
        this.isPending = isPending;
        var name =
                "%s.%016x%s"
                        .formatted(
                                segment.partition().directoryName(),
                                segment.nonce(),
                                SegmentFileNames.DELETED);
        this.staging = log.withDirectory(log.directory().resolveSibling(name));
        if (!staging.create()) {
            disk.list(staging.directory()).forEach(disk::delete);
        }
        // A salvage compares the histories of its sources.
        var ownEpoch = LeaderEpochHistory.empty().assign(first.leaderEpoch(), first.baseOffset());
        staging.writeEpochs(log.readEpochs().orElse(ownEpoch));
    }

    /// Adds the segment's next entry. Not durable until [#publish].
    void add(JournalFrame.Entry entry) {
        var target = file;
        if (target == null || entry.position() > endPosition) {
            flushAndClose();
            target = disk.create(staging.log(entry.baseOffset()));
            file = target;
            startPosition = entry.position();
        }
        endPosition = entry.endPosition();
        endOffset = entry.endOffset();
        target.write(entry.position() - startPosition, entry.batches());
    }

    /// Moves the entries into quarantine. Durable on return.
    void publish(SegmentRestorer.Logs logs) {
        flushAndClose();
        staging.syncEntries(false);
        logs.quarantine(
                segment.partition(),
                staging.directory(),
                isPending ? OptionalLong.of(endOffset) : OptionalLong.empty());
    }

    private void flushAndClose() {
        if (file != null) {
            file.flush();
        }
        close();
    }

    @Override
    public void close() {
        if (file != null) {
            file.close();
            file = null;
        }
    }
}
