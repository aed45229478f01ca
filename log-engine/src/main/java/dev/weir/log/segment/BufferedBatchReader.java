// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.disk.DiskFile;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import java.nio.ByteBuffer;
import java.util.Optional;

/// Whole batches of a file, read one after the other through the channel, each checked by CRC.
///
/// For recovery and for tools: slow disks and damaged bytes are expected, mappings are not used.
///
/// **Threading:** one thread.
public final class BufferedBatchReader {

    /// Largest batch there may be. A length above it is damage.
    public static final int MAX_BATCH_BYTES = 64 << 20;

    private static final int WINDOW_BYTES = 1 << 20;

    private final DiskFile file;
    private final long sizeBytes;
    private ByteBuffer window;
    private long windowPosition;
    private long bytesRead;
    private long lastUnreadablePage = -1;

    /// @param sizeBytes where to stop, at most the file's size
    public BufferedBatchReader(DiskFile file, long sizeBytes) {
        this.file = file;
        this.sizeBytes = sizeBytes;
        this.window = ByteBuffer.allocateDirect((int) Math.min(WINDOW_BYTES, sizeBytes)).limit(0);
    }

    /// Bytes read so far.
    public long bytesRead() {
        return bytesRead;
    }

    /// Whether a read has failed for a page that reaches beyond this position.
    public boolean isUnreadableAfter(long position) {
        return lastUnreadablePage >= 0 && lastUnreadablePage + DiskFile.PAGE_BYTES > position;
    }

    /// Checks the batch at a position: header, completeness, CRC.
    ///
    /// @return `Valid` with a view that lives until the next call
    public BatchValidationResult batchAt(long position) {
        var remaining = (int) Math.min(MAX_BATCH_BYTES, sizeBytes - position);
        var header = headerAt(position);
        if (!(header instanceof BatchValidationResult.Valid(var batch))) {
            return header;
        }
        load(position, batch.sizeBytes());
        return BatchValidator.checkStored(window, (int) (position - windowPosition), remaining);
    }

    /// Checks the header alone of the batch at a position, and that the file holds all of it.
    ///
    /// @return `Valid` with a view that lives until the next call
    public BatchValidationResult headerAt(long position) {
        var remaining = (int) Math.min(MAX_BATCH_BYTES, sizeBytes - position);
        load(position, Math.min(remaining, RecordBatchFormat.HEADER_BYTES));
        return BatchValidator.checkStoredHeader(
                window, (int) (position - windowPosition), remaining);
    }

    /// The header, as it was written, of a batch whose checksum does not fit its bytes. Where the
    /// two differ in one bit only, the disk has changed the checksum itself: a bit that changes
    /// anywhere else in the batch makes more of a difference.
    ///
    /// @param position of a batch whose header is valid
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

    /// Bytes of the file on the heap, which later calls leave alone.
    ///
    /// @return empty if the file ends before
    public Optional<ByteBuffer> copy(long position, int count) {
        if (position + count > sizeBytes) {
            return Optional.empty();
        }
        load(position, count);
        return Optional.of(
                ByteBuffer.allocate(count)
                        .put(0, window, (int) (position - windowPosition), count));
    }

    /// Whether all bytes from a position to the end are zero: space that was never written.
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

    /// Makes the window hold these bytes.
    private void load(long position, int count) {
        if (position >= windowPosition && position + count <= windowPosition + window.limit()) {
            return;
        }
        if (window.capacity() < count) {
            window = ByteBuffer.allocateDirect(count);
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
