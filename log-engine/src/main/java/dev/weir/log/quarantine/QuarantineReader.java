// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.quarantine;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;
import dev.weir.record.BatchValidationResult;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/// Reads record batches from quarantined segments ([QuarantineEntry]). These segments were removed
/// from a replica, but are kept for an operator because they may be the last copy of their records.
///
/// Each read returns a limited number of intact batches, and reports any corrupt or missing data
/// that it has skipped.
///
/// Thread-safe. It holds no file open, changes nothing, and blocks on disk I/O.
public final class QuarantineReader {

    /// The maximum size of a page, unless it consists of one larger batch.
    public static final int PAGE_BYTES = 1 << 20;

    /// The place at which a page starts.
    ///
    /// @param baseOffset selects the first segment with at least this base offset
    /// @param position the byte position in that segment
    /// @param endPosition the end of its batches according to its sidecar, or 0 if that is unknown.
    ///   It saves reading the sidecar for each page.
    public record Cursor(long baseOffset, long position, long endPosition) {

        /// The start of an entry.
        public static final Cursor START = new Cursor(0, 0, 0);
    }

    /// @param batches complete batches with valid checksums, in stored order; possibly none
    /// @param skipped describes what is corrupt or missing directly after the batches
    /// @param next empty on the last page
    public record Page(ByteBuffer batches, Optional<String> skipped, Optional<Cursor> next) {}

    private final PartitionFiles files;
    private final Disk disk;

    /// @param files the files in the entry's directory
    public QuarantineReader(PartitionFiles files) {
        this.files = files;
        this.disk = files.context().disk();
    }

    /// Returns the size of the segment files, including any preallocated space.
    public long sizeBytes() {
        return files.exists()
                ? files.segmentBaseOffsets().stream()
                        .flatMap(base -> disk.status(files.log(base)).stream())
                        .mapToLong(Disk.FileStatus::sizeBytes)
                        .sum()
                : 0;
    }

    /// Returns the lowest offset that the entry can contain.
    public long startOffset() {
        var bases = files.segmentBaseOffsets();
        return Math.max(files.readLogStart().orElse(0), bases.isEmpty() ? 0 : bases.getFirst());
    }

    /// Returns the end offset, exclusive. Corruption in the last segment can make it too low.
    public long endOffset() {
        if (endOffsetFile(disk, files.directory()).read()
                instanceof CheckpointFile.ReadOutcome.Present(_, var payload)) {
            return payload.getLong();
        }
        var bases = files.segmentBaseOffsets();
        return Math.max(startOffset(), bases.isEmpty() ? 0 : endOffset(bases.getLast()));
    }

    private long endOffset(long baseOffset) {
        var sidecar = sidecar(baseOffset);
        var end = sidecar.flatMap(it -> Optional.ofNullable(it.end()));
        if (end.isPresent()) {
            return end.get().offset();
        }
        var last =
                sidecar.map(SidecarContent::entries)
                        .filter(entries -> !entries.isEmpty())
                        .map(entries -> entries.getLast());
        long position = last.isPresent() ? last.get().position() : 0;
        long offset = last.isPresent() ? last.get().offset() : baseOffset;
        try (var file = disk.open(files.log(baseOffset))) {
            long sizeBytes = file.sizeBytes();
            var reader = BufferedBatchReader.onHeap(file, sizeBytes);
            while (position < sizeBytes
                    && reader.headerAt(position) instanceof BatchValidationResult.Valid(var it)) {
                offset = it.nextOffset();
                position += it.sizeBytes();
            }
        }
        return offset;
    }

    static void writeEndOffset(Disk disk, Path directory, long offset) {
        endOffsetFile(disk, directory)
                .writeUnsynced(ByteBuffer.allocate(Long.BYTES).putLong(offset).array());
    }

    private static CheckpointFile endOffsetFile(Disk disk, Path directory) {
        return new CheckpointFile(disk, directory, "end-offset", "QEND", 1);
    }

    private Optional<SidecarContent> sidecar(long baseOffset) {
        var path = files.sidecar(baseOffset);
        return disk.exists(path) ? SegmentSidecar.read(disk, path) : Optional.empty();
    }

    /// Reads a page. Batches below the log start offset, which were deleted, are left out.
    ///
    /// @param cursor [Cursor#START] or the result of the previous page; no value is negative
    public Page read(Cursor cursor) {
        var bases =
                files.segmentBaseOffsets().stream()
                        .filter(base -> base >= cursor.baseOffset())
                        .limit(2)
                        .toList();
        if (bases.isEmpty()) {
            return new Page(ByteBuffer.allocate(0), Optional.empty(), Optional.empty());
        }
        long base = bases.getFirst();
        var nextSegment = bases.stream().skip(1).findFirst().map(it -> new Cursor(it, 0, 0));
        long recordedEnd =
                cursor.position() > 0
                        ? cursor.endPosition()
                        : sidecar(base)
                                .flatMap(it -> Optional.ofNullable(it.end()))
                                .map(end -> (long) end.position())
                                .orElse(0L);
        try (var file = disk.open(files.log(base))) {
            long end = Math.min(file.sizeBytes(), recordedEnd > 0 ? recordedEnd : Long.MAX_VALUE);
            var start = new Cursor(base, cursor.position(), recordedEnd);
            return read(BufferedBatchReader.onHeap(file, end), start, end, nextSegment);
        }
    }

    private Page read(
            BufferedBatchReader reader, Cursor start, long end, Optional<Cursor> nextSegment) {
        long logStart = files.readLogStart().orElse(0);
        long base = start.baseOffset();
        long from = start.position();
        long to = from;
        long nextOffset = base;
        while (to < end && reader.batchAt(to) instanceof BatchValidationResult.Valid(var batch)) {
            if (to > start.position() && to - start.position() + batch.sizeBytes() > PAGE_BYTES) {
                var next = new Cursor(base, to, start.endPosition());
                return new Page(bytes(reader, from, to), Optional.empty(), Optional.of(next));
            }
            to += batch.sizeBytes();
            nextOffset = batch.nextOffset();
            from = nextOffset <= logStart ? to : from;
        }
        var batches = bytes(reader, from, to);
        boolean isPreallocated = start.endPosition() == 0 && reader.isZeroFrom(to);
        if (to < Math.max(end, start.endPosition()) && !isPreallocated) {
            long resume = nextIntactBatch(reader, to, end);
            var skipped =
                    "segment %d is corrupt or incomplete from byte %d to %s"
                            .formatted(base, to, resume < end ? "byte " + resume : "its end");
            var next = Optional.of(new Cursor(base, resume, start.endPosition()));
            return new Page(batches, Optional.of(skipped), resume < end ? next : nextSegment);
        }
        // A segment never ends in a gap, not even after a compaction.
        long gapStart = Math.max(nextOffset, logStart);
        var missing =
                nextSegment
                        .map(Cursor::baseOffset)
                        .filter(next -> next > gapStart)
                        .map(next -> "offsets %d to %d are missing".formatted(gapStart, next - 1));
        return new Page(batches, missing, nextSegment);
    }

    private static ByteBuffer bytes(BufferedBatchReader reader, long from, long to) {
        return from == to
                ? ByteBuffer.allocate(0)
                : reader.copy(from, (int) (to - from)).orElseThrow();
    }

    /// Searching byte by byte is the last resort, because a record's value can contain a batch.
    private static long nextIntactBatch(BufferedBatchReader reader, long corrupt, long end) {
        if (corrupt < end
                && reader.headerAt(corrupt) instanceof BatchValidationResult.Valid(var header)) {
            long next = corrupt + header.sizeBytes();
            if (next == end || reader.headerAt(next) instanceof BatchValidationResult.Valid) {
                return next;
            }
        }
        long position = reader.nextPossibleHeader(corrupt + 1);
        while (position < end
                && !(reader.batchAt(position) instanceof BatchValidationResult.Valid)) {
            position = reader.nextPossibleHeader(position + 1);
        }
        return position;
    }
}
