// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.disk.DiskFile;
import dev.weir.record.BatchCheck;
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
public final class ScanWindow {

    /// Largest batch there may be. A length above it is damage.
    public static final int BATCH_BYTES_MAX = 64 << 20;

    private static final int WINDOW_BYTES = 1 << 20;

    private final DiskFile file;
    private final long sizeBytes;
    private ByteBuffer window;
    private long windowAt;
    private long bytesRead;
    private long lastUnreadablePage = -1;

    /// @param sizeBytes where to stop, at most the file's size
    public ScanWindow(DiskFile file, long sizeBytes) {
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
    public BatchCheck batchAt(long position) {
        var left = (int) Math.min(BATCH_BYTES_MAX, sizeBytes - position);
        var header = headerAt(position);
        if (!(header instanceof BatchCheck.Valid(var batch))) {
            return header;
        }
        load(position, batch.sizeBytes());
        return BatchValidator.checkStored(window, (int) (position - windowAt), left);
    }

    /// Checks the header alone of the batch at a position, and that the file holds all of it.
    ///
    /// @return `Valid` with a view that lives until the next call
    public BatchCheck headerAt(long position) {
        var left = (int) Math.min(BATCH_BYTES_MAX, sizeBytes - position);
        load(position, Math.min(left, RecordBatchFormat.HEADER_BYTES));
        return BatchValidator.checkStoredHeader(window, (int) (position - windowAt), left);
    }

    /// The header, as it was written, of a batch whose checksum does not fit its bytes. Where the
    /// two differ in one bit only, the disk has changed the checksum itself: a bit that changes
    /// anywhere else in the batch makes more of a difference.
    ///
    /// @param position of a batch whose header is valid
    public RecordBatch damagedAt(long position) {
        load(position, RecordBatchFormat.HEADER_BYTES);
        load(position, RecordBatch.peek(window, (int) (position - windowAt)).sizeBytes());
        var whole = RecordBatch.at(window, (int) (position - windowAt));
        var header =
                ByteBuffer.allocate(RecordBatchFormat.HEADER_BYTES)
                        .put(0, window, whole.position(), RecordBatchFormat.HEADER_BYTES);
        var computed = whole.computeCrc();
        if (Integer.bitCount(computed ^ whole.crc()) == 1) {
            header.putInt(RecordBatchFormat.CRC_AT, computed);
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
                ByteBuffer.allocate(count).put(0, window, (int) (position - windowAt), count));
    }

    /// Whether all bytes from a position to the end are zero: space that was never written.
    public boolean isZeroFrom(long position) {
        for (var at = position; at < sizeBytes; ) {
            var count = (int) Math.min(WINDOW_BYTES, sizeBytes - at);
            load(at, count);
            var from = (int) (at - windowAt);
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
            int magicAt = (int) (at - windowAt) + RecordBatchFormat.MAGIC_AT;
            if (magicAt < window.limit() && window.get(magicAt) == RecordBatchFormat.MAGIC) {
                return at;
            }
        }
        return sizeBytes;
    }

    /// Makes the window hold these bytes.
    private void load(long position, int count) {
        if (position >= windowAt && position + count <= windowAt + window.limit()) {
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
        windowAt = position;
    }
}
