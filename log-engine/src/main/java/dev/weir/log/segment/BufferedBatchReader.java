// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.disk.DiskFile;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import java.nio.ByteBuffer;
import java.util.Optional;

/// Reads complete batches from a segment file through a buffer, and verifies their CRCs.
///
/// Used for sequential scans by recovery, compaction and tools. It expects slow disks and corrupt
/// data, and never uses memory mappings.
///
/// Not thread-safe.
public final class BufferedBatchReader {

    /// The maximum size of a stored batch. A larger length indicates corruption.
    public static final int MAX_BATCH_BYTES = 64 << 20;

    private static final int WINDOW_BYTES = 1 << 20;

    private final DiskFile file;
    private final long sizeBytes;
    private ByteBuffer window;
    private long windowPosition;
    private long bytesRead;
    private long lastUnreadablePage = -1;

    /// @param sizeBytes the position at which reading stops, at most the file's size
    public BufferedBatchReader(DiskFile file, long sizeBytes) {
        this(file, sizeBytes, ByteBuffer.allocateDirect((int) Math.min(WINDOW_BYTES, sizeBytes)));
    }

    private BufferedBatchReader(DiskFile file, long sizeBytes, ByteBuffer window) {
        this.file = file;
        this.sizeBytes = sizeBytes;
        this.window = window.limit(0);
    }

    /// Creates a reader that uses no direct memory, for callers that create one for each request.
    public static BufferedBatchReader onHeap(DiskFile file, long sizeBytes) {
        return new BufferedBatchReader(
                file, sizeBytes, ByteBuffer.allocate((int) Math.min(WINDOW_BYTES, sizeBytes)));
    }

    /// Returns the number of bytes read from the file so far.
    public long bytesRead() {
        return bytesRead;
    }

    /// Returns whether a read has failed for a page that extends beyond this position.
    public boolean isUnreadableAfter(long position) {
        return lastUnreadablePage >= 0 && lastUnreadablePage + DiskFile.PAGE_BYTES > position;
    }

    /// Reads the batch at a position and checks its header, completeness and CRC.
    ///
    /// @return if the batch is valid, `Valid` with a view that can be used until the next call
    public BatchValidationResult batchAt(long position) {
        var remaining = (int) Math.min(MAX_BATCH_BYTES, sizeBytes - position);
        var header = headerAt(position);
        if (!(header instanceof BatchValidationResult.Valid(var batch))) {
            return header;
        }
        load(position, batch.sizeBytes());
        return BatchValidator.checkStored(window, (int) (position - windowPosition), remaining);
    }

    /// Checks only the header at a position, and that the batch ends within the file.
    ///
    /// @return if the header is valid, `Valid` with a view that can be used until the next call
    public BatchValidationResult headerAt(long position) {
        var remaining = (int) Math.min(MAX_BATCH_BYTES, sizeBytes - position);
        load(position, Math.min(remaining, RecordBatchFormat.HEADER_BYTES));
        return BatchValidator.checkStoredHeader(
                window, (int) (position - windowPosition), remaining);
    }

    /// Returns a copy of the header of a batch that fails its CRC check. If the stored and the
    /// computed CRC differ in only one bit, the CRC field itself is corrupt, because a flipped bit
    /// elsewhere would change more bits. The copy then has the computed CRC.
    ///
    /// @param position the position of a batch whose header is valid
    public RecordBatch corruptBatchHeaderAt(long position) {
        load(position, RecordBatchFormat.HEADER_BYTES);
        load(position, RecordBatch.peek(window, (int) (position - windowPosition)).sizeBytes());
        var batch = RecordBatch.at(window, (int) (position - windowPosition));
        var header =
                ByteBuffer.allocate(RecordBatchFormat.HEADER_BYTES)
                        .put(0, window, batch.position(), RecordBatchFormat.HEADER_BYTES);
        var computed = batch.computeCrc();
        if (Integer.bitCount(computed ^ batch.crc()) == 1) {
            header.putInt(RecordBatchFormat.CRC_POSITION, computed);
        }
        return RecordBatch.peek(header, 0);
    }

    /// Returns a heap copy of a range of the file, which later calls do not modify.
    ///
    /// @return empty if the range extends beyond the end of the file
    public Optional<ByteBuffer> copy(long position, int count) {
        if (position + count > sizeBytes) {
            return Optional.empty();
        }
        load(position, count);
        return Optional.of(
                ByteBuffer.allocate(count)
                        .put(0, window, (int) (position - windowPosition), count));
    }

    /// Returns whether all bytes from a position to the end are zero, which indicates unwritten
    /// space.
    public boolean isZeroFrom(long position) {
        for (var at = position; at < sizeBytes; ) {
            var count = (int) Math.min(WINDOW_BYTES, sizeBytes - at);
            load(at, count);
            var from = (int) (at - windowPosition);
            for (var i = from; i < from + count; i++) {
                if (window.get(i) != 0) {
                    return false;
                }
            }
            at += count;
        }
        return true;
    }

    /// Returns the first position at or after `from` that has a header's magic byte in the right
    /// place, or the size if there is none.
    public long nextPossibleHeader(long from) {
        for (var at = from; at + RecordBatchFormat.HEADER_BYTES <= sizeBytes; at++) {
            load(at, RecordBatchFormat.HEADER_BYTES);
            int magicAt = (int) (at - windowPosition) + RecordBatchFormat.MAGIC_POSITION;
            if (magicAt < window.limit() && window.get(magicAt) == RecordBatchFormat.MAGIC) {
                return at;
            }
        }
        return sizeBytes;
    }

    /// Ensures that the window contains the given range.
    private void load(long position, int count) {
        if (position >= windowPosition && position + count <= windowPosition + window.limit()) {
            return;
        }
        if (window.capacity() < count) {
            window =
                    window.isDirect()
                            ? ByteBuffer.allocateDirect(count)
                            : ByteBuffer.allocate(count);
        }
        window.clear();
        window.limit((int) Math.min(window.capacity(), sizeBytes - position));
        bytesRead +=
                file.read(
                        position,
                        window,
                        page -> lastUnreadablePage = Math.max(lastUnreadablePage, page));
        window.flip();
        windowPosition = position;
    }
}
