// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.quarantine;

import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.record.BatchValidationResult;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/// Copies the end of a log into another directory on the same disk, to preserve records that are
/// about to be truncated.
///
/// Whole segments are hard-linked, which needs no extra space. At most two segments must really be
/// copied, because their files can still change: the active segment, and the segment that contains
/// the truncation offset. Bytes are copied without verification, so that corruption does not
/// prevent a truncation.
///
/// The copy may use some of the disk space that the node normally keeps free. Otherwise a follower
/// with a full disk would be stuck: retention frees space only after the truncation, and the
/// truncation must wait for this copy.
///
/// @param target the directory that receives the copy; must be empty
record LogTailCopier(Disk disk, Path target) {

    private static final int BUFFER_BYTES = 256 << 10;

    /// Copies the batches from the one that contains `offset`. The contents of the target are
    /// durable on return. Blocks on disk I/O.
    void copy(List<SegmentInfo> segments, long offset) {
        for (var segment : segments) {
            if (segment.endOffset() > offset && segment.sizeBytes() > 0) {
                try (var source = disk.open(segment.file())) {
                    copy(segment, source, offset);
                }
            }
        }
        QuarantineReader.writeEndOffset(disk, target, segments.getLast().endOffset());
        disk.syncDirectory(target);
    }

    private void copy(SegmentInfo segment, DiskFile source, long offset) {
        long baseOffset = segment.baseOffset();
        if (baseOffset >= offset
                && segment.sealed()
                && source.sizeBytes() == segment.sizeBytes()
                && disk.tryLink(segment.file(), segmentPath(baseOffset))) {
            source.flush();
            return;
        }
        var reader = BufferedBatchReader.onHeap(source, segment.sizeBytes());
        long position = 0;
        // A corrupt header ends the search, so that too much is kept instead of too little.
        while (position < segment.sizeBytes()
                && reader.headerAt(position) instanceof BatchValidationResult.Valid(var header)
                && header.baseOffset() >= baseOffset
                && header.nextOffset() <= offset) {
            baseOffset = header.nextOffset();
            position += header.sizeBytes();
        }
        copyBytes(source, position, segment.sizeBytes() - position, segmentPath(baseOffset));
    }

    private void copyBytes(DiskFile source, long position, long bytes, Path path) {
        // A file with a segment's name could not use the reserve.
        var temporary = target.resolve("copy");
        var buffer = ByteBuffer.allocate((int) Math.min(BUFFER_BYTES, bytes));
        try (var copy = disk.create(temporary)) {
            for (long done = 0; done < bytes; ) {
                // Checked before each write, because other partitions use the same space.
                if (disk.usableBytesForQuarantine(target) < bytes - done) {
                    throw new LogException.DiskFullException(path, bytes, null);
                }
                buffer.clear().limit((int) Math.min(buffer.capacity(), bytes - done));
                int count = source.read(position + done, buffer);
                if (count == 0) {
                    break;
                }
                copy.write(done, buffer.flip());
                done += count;
            }
            copy.flush();
        }
        disk.rename(temporary, path);
    }

    private Path segmentPath(long baseOffset) {
        return target.resolve(SegmentFileNames.of(baseOffset, SegmentFileNames.LOG));
    }
}
