// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.LogException;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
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

/// Makes durable what a segment holds above the recovery point, after an I/O error.
///
/// Pages that a flush could not write are clean to the system: they can be read, and another flush
/// of them does nothing and succeeds. So the batches are copied into a new file, which is synced,
/// gets a sidecar of its own, and then the name of a segment whose base is where the copy begins.
/// That renaming is the switch. Before it, what was made is a leftover that recovery removes, or a
/// sidecar that says of the old file what is so; after it, what the old file holds at and above
/// that base is no part of the log.
///
/// **Threading:** one thread, before the log exists.
final class TailRewriter {

    private final PartitionFiles files;
    private final Disk disk;
    private final LogRecovery.Request request;

    TailRewriter(PartitionFiles files, LogRecovery.Request request) {
        this.files = files;
        this.disk = files.context().disk();
        this.request = request;
    }

    /// Copies. Durable on return.
    ///
    /// @param scan of the segment; its end lies above the recovery point
    /// @return what the segment is now, lowest first: what lies below, if anything, and the copy,
    ///   if anything lies above
    List<LogSegment> rewrite(long baseOffset, SegmentRecoveryScanner.Result scan) {
        var path = files.log(baseOffset);
        var old = disk.open(path);
        var end = scan.end();
        var window = new BufferedBatchReader(old, end.position());
        var prefixIndex = new SegmentIndex(baseOffset, request.indexIntervalBytes());
        var splitPoint = indexToRecoveryPoint(window, prefixIndex, scan);
        if (splitPoint.position() == end.position()) {
            // No batch lies above, only the end itself.
            return List.of(recoveredSegment(path, old, prefixIndex, end));
        }
        var copied = rewrite(window, splitPoint, end);
        if (splitPoint.position() == 0) {
            old.close();
            return List.of(copied);
        }
        // Only now: had the old file lost its tail first, a crash would have lost it for good.
        return List.of(recoveredSegment(path, old, prefixIndex, splitPoint), copied);
    }

    /// Fills the index of what lies below the recovery point.
    ///
    /// @return where the first batch begins that reaches above it. Its offset is where the batch
    ///   before ends, so that no gap arises
    private Entry indexToRecoveryPoint(
            BufferedBatchReader window,
            SegmentIndex prefixIndex,
            SegmentRecoveryScanner.Result scan) {
        var view = scan.index().view();
        var point = request.recoveryPoint();
        var from = view.get(0);
        for (var i = 1; i + 1 < view.count() && view.get(i + 1).offset() <= point; i++) {
            // One earlier than it could be: where the batch before an entry ends, it does not say.
            from = view.get(i);
            prefixIndex.restore(from);
        }
        var offset = from.offset();
        var position = from.position();
        while (position < scan.end().position()) {
            var batch = readBatch(window, position);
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
        var tmp = path.resolveSibling(path.getFileName() + CheckpointFile.TMP_SUFFIX);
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
        var sidecar = writeSidecar(index, newEnd);
        disk.rename(tmp, path);
        files.syncEntries(false);
        return LogSegment.recovered(
                files.context(),
                new LogSegment.SegmentFiles(path, disk.open(path), sidecar),
                index,
                newEnd);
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

    private RecordBatch readBatch(BufferedBatchReader window, int position) {
        return switch (window.batchAt(position)) {
            case BatchValidationResult.Valid(var batch) -> batch;
            case BatchValidationResult check ->
                    throw new LogException.CorruptLogException(
                            files.directory(),
                            position,
                            "the batch that was just read",
                            check + "");
        };
    }
}
