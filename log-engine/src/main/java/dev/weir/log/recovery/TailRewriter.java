// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentIndex;
import dev.weir.log.segment.SegmentIndex.Entry;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Makes the end of a log durable after an fsync failed before the last restart, by copying the
/// batches above the recovery point into a new segment file.
///
/// The kernel marks pages clean when it fails to write them. They can still be read, but flushing
/// them again succeeds without writing anything. The batches are therefore copied to a temporary
/// file, which is flushed and renamed to a segment that starts where the copy begins.
///
/// The rename is the commit point. A crash before it leaves only files that recovery deletes. After
/// it, the old file's data at and above the new base offset is no longer part of the log.
///
/// Not thread-safe. Runs during recovery, before the log is opened.
final class TailRewriter {

    private final PartitionFiles files;
    private final Disk disk;
    private final LogRecovery.Request request;

    TailRewriter(PartitionFiles files, LogRecovery.Request request) {
        this.files = files;
        this.disk = files.context().disk();
        this.request = request;
    }

    /// Returns the name that a segment file has until its copy is complete.
    static Path temporaryPath(Path log) {
        return log.resolveSibling(log.getFileName() + CheckpointFile.TMP_SUFFIX);
    }

    /// Copies the tail of a segment. Durable on return.
    ///
    /// @param scan the scan of the segment, which must end above the recovery point
    /// @return the segments that replace it, in offset order: the part below the recovery point and
    ///   the copied tail, each only if it exists
    List<LogSegment> rewrite(long baseOffset, SegmentRecoveryScanner.Result scan) {
        var old = disk.open(files.log(baseOffset));
        try {
            return split(baseOffset, old, scan);
        } catch (RuntimeException | Error e) {
            // Close the file, or the retry could run out of file descriptors.
            old.close();
            throw e;
        }
    }

    private List<LogSegment> split(
            long baseOffset, DiskFile old, SegmentRecoveryScanner.Result scan) {
        var path = files.log(baseOffset);
        var end = scan.end();
        var window = new BufferedBatchReader(old, end.position());
        var prefixIndex = new SegmentIndex(baseOffset, request.indexIntervalBytes());
        var splitPoint = indexToRecoveryPoint(window, prefixIndex, scan);
        if (splitPoint.position() == end.position()) {
            // Only the end offset is above the recovery point; there are no batches to copy.
            return List.of(recoveredSegment(path, old, prefixIndex, end));
        }
        var copied = rewrite(window, splitPoint, end);
        if (splitPoint.position() == 0) {
            old.close();
            return List.of(copied);
        }
        // Record the old segment's new end only after the copy is durable. Otherwise a crash would
        // lose the tail.
        try {
            return List.of(recoveredSegment(path, old, prefixIndex, splitPoint), copied);
        } catch (RuntimeException | Error e) {
            copied.retire(Optional.empty());
            throw e;
        }
    }

    /// Builds the index of the batches below the recovery point.
    ///
    /// @return the position of the first batch that extends beyond the recovery point, with the end
    ///   offset of the previous batch, so that there is no gap between the segments
    private Entry indexToRecoveryPoint(
            BufferedBatchReader window,
            SegmentIndex prefixIndex,
            SegmentRecoveryScanner.Result scan) {
        var view = scan.index().view();
        var point = request.recoveryPoint();
        var from = view.get(0);
        for (var i = 1; i + 1 < view.count() && view.get(i + 1).offset() <= point; i++) {
            // Start one entry earlier, because an entry does not record where the preceding batch
            // ends.
            from = view.get(i);
            prefixIndex.restore(from);
        }
        var offset = from.offset();
        var position = from.position();
        while (position < scan.end().position()) {
            var batch = readBatchOrCorruptHeader(window, position);
            if (batch.nextOffset() > point) {
                break;
            }
            prefixIndex.add(batch, position);
            offset = batch.nextOffset();
            position += batch.sizeBytes();
        }
        return prefixIndex.end(offset, position);
    }

    private LogSegment rewrite(BufferedBatchReader window, Entry from, Entry end) {
        var base = from.offset();
        var path = files.log(base);
        var tmp = temporaryPath(path);
        var index = new SegmentIndex(base, request.indexIntervalBytes());
        try (var file = disk.create(tmp)) {
            for (var position = from.position(); position < end.position(); ) {
                var batch = readBatch(window, position);
                var to = position - from.position();
                position += batch.sizeBytes();
                index.add(batch, to);
                file.write(to, batch.bytes());
            }
            file.flush();
        }
        var newEnd = index.end(end.offset(), end.position() - from.position());
        SegmentSidecar sidecar;
        if (from.position() == 0) {
            // Until the rename, a sealed sidecar would declare the old file of this name durable.
            install(tmp, path);
            sidecar = writeSidecar(index, newEnd);
        } else {
            sidecar = writeSidecar(index, newEnd);
            install(tmp, path);
        }
        return LogSegment.recovered(
                files.context(),
                new LogSegment.SegmentFiles(path, disk.open(path), sidecar),
                index,
                newEnd);
    }

    private void install(Path tmp, Path path) {
        disk.rename(tmp, path);
        files.syncEntries(false);
    }

    private LogSegment recoveredSegment(Path path, DiskFile file, SegmentIndex index, Entry end) {
        var sidecar = writeSidecar(index, end);
        return LogSegment.recovered(
                files.context(), new LogSegment.SegmentFiles(path, file, sidecar), index, end);
    }

    private SegmentSidecar writeSidecar(SegmentIndex index, Entry end) {
        var base = index.view().get(0).offset();
        return SegmentSidecar.replace(
                disk, files.sidecar(base), files.identity(base), index.view().stored(), end);
    }

    /// Returns only the header of a corrupt batch that ends at the recovery point or at the next
    /// batch. Such a batch is not copied, and stays in the log as in any other recovery.
    private RecordBatch readBatchOrCorruptHeader(BufferedBatchReader window, int position) {
        if (window.batchAt(position) instanceof BatchValidationResult.Malformed(var field, _)
                && field.equals("crc")) {
            var header = window.corruptBatchHeaderAt(position);
            if (window.headerAt(position + header.sizeBytes())
                            instanceof BatchValidationResult.Valid(var next)
                    && (header.nextOffset() == request.recoveryPoint()
                            || header.nextOffset() == next.baseOffset())) {
                return header;
            }
        }
        return readBatch(window, position);
    }

    private RecordBatch readBatch(BufferedBatchReader window, int position) {
        return switch (window.batchAt(position)) {
            case BatchValidationResult.Valid(var batch) -> batch;
            case BatchValidationResult check ->
                    throw new LogException.CorruptLogException(
                            files.directory(),
                            position,
                            "the valid batch that the recovery scan found",
                            check + "");
        };
    }
}
