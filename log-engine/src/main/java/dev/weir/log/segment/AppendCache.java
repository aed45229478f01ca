// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/// Keeps the latest small appends to the segments of one data directory on the heap, so that they
/// can be read back without a file read.
///
/// New batches are read back within milliseconds, to copy them to the directory's write-ahead
/// journal and to serve consumers that are caught up. For a few records, even a read from the page
/// cache costs far more than keeping a copy (ADR 0054).
///
/// Every append is also passed to its segment's file, so a cache miss just falls back to a read.
/// Bytes in a segment are never overwritten, so an entry never becomes stale.
///
/// Thread-safe. The oldest entries are evicted when the cache exceeds [#CAPACITY_BYTES].
public final class AppendCache {
    /// An append is copied only if its segment then has at most this many bytes that are not
    /// durable.
    static final int MAX_UNFLUSHED_BYTES = 12 << 10;

    /// The heap for all entries. It equals the largest write to the journal.
    static final int CAPACITY_BYTES = 1 << 20;

    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /// A read looks at no more entries of its segment, so that a miss is cheap.
    private static final int MAX_DEPTH = 16;

    @GuardedBy("this")
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();

    @GuardedBy("this")
    private int usedBytes;

    /// Returns a copy of buffers that have `sizeBytes` in total, without changing them.
    static byte[] copyOf(ByteBuffer[] batches, int sizeBytes) {
        var bytes = new byte[sizeBytes];
        int at = 0;
        for (var batch : batches) {
            batch.get(batch.position(), bytes, at, batch.remaining());
            at += batch.remaining();
        }
        return bytes;
    }

    /// Keeps an append.
    ///
    /// @param previous the entry that ends at `position`, if there is one
    /// @param bytes whole batches with assigned offsets; must not be changed afterwards
    /// @param endOffset the offset after the last batch
    Entry add(@Nullable Entry previous, int position, byte[] bytes, long endOffset) {
        long baseOffset = RecordBatch.peek(ByteBuffer.wrap(bytes), 0).baseOffset();
        var entry = new Entry(previous, position, baseOffset, endOffset, bytes);
        insert(entry);
        return entry;
    }

    private synchronized void insert(Entry entry) {
        entries.add(entry);
        usedBytes += entry.heapBytes();
        while (usedBytes > CAPACITY_BYTES) {
            var oldest = entries.remove();
            usedBytes -= oldest.heapBytes();
            oldest.bytes = null;
            oldest.previous = null;
        }
    }

    /// One append. Its methods also read the consecutive appends before it in the same segment.
    static final class Entry {
        private final int position;
        private final int endPosition;
        private final long baseOffset;
        private final long endOffset;

        // Both are null after the eviction. The array is never modified.
        private volatile byte @Nullable [] bytes;
        private volatile @Nullable Entry previous;

        private Entry(
                @Nullable Entry previous,
                int position,
                long baseOffset,
                long endOffset,
                byte[] bytes) {
            this.previous = previous;
            this.position = position;
            this.endPosition = position + bytes.length;
            this.baseOffset = baseOffset;
            this.endOffset = endOffset;
            this.bytes = bytes;
        }

        private int heapBytes() {
            return endPosition - position + ENTRY_OVERHEAD_BYTES;
        }

        /// Puts the appends between two positions of the segment into `target`.
        ///
        /// @param to exclusive; like `from`, a boundary between appends
        /// @return `false` if any is not cached. The target's position is then unchanged.
        boolean tryCopy(int from, int to, ByteBuffer target) {
            int missingEnd = to;
            var entry = this;
            for (int depth = 0; entry != null && depth < MAX_DEPTH; depth++) {
                var cached = entry.bytes;
                if (cached != null && entry.endPosition == missingEnd && entry.position >= from) {
                    target.put(target.position() + entry.position - from, cached);
                    missingEnd = entry.position;
                }
                if (missingEnd == from) {
                    target.position(target.position() + to - from);
                    return true;
                }
                entry = entry.previous;
            }
            return false;
        }

        /// Returns all batches from the request's offset to its limit, or `null` unless they are
        /// whole cached appends that fit into its size.
        @Nullable LogSlice tryRead(SegmentReader.Request request) {
            Entry last = null;
            var entry = this;
            for (int depth = 0; entry != null && depth < MAX_DEPTH; depth++) {
                if (entry.endOffset == request.endOffsetLimit()) {
                    last = entry;
                }
                if (last != null && entry.baseOffset == request.offset()) {
                    return last.sliceFrom(entry, request.maxBytes());
                }
                entry = entry.previous;
            }
            return null;
        }

        private @Nullable LogSlice sliceFrom(Entry first, int maxBytes) {
            int sizeBytes = endPosition - first.position;
            var batches = bytes;
            if (batches == null || sizeBytes > maxBytes) {
                return null;
            }
            if (sizeBytes > batches.length) {
                batches = new byte[sizeBytes];
                if (!tryCopy(first.position, endPosition, ByteBuffer.wrap(batches))) {
                    return null;
                }
            }
            return new BufferLogSlice(
                    ByteBuffer.wrap(batches).asReadOnlyBuffer(),
                    sizeBytes,
                    first.baseOffset,
                    endOffset,
                    () -> {});
        }
    }
}
