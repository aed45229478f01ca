// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.NoSuchElementException;

/// Iterates over the consecutive record batches in a buffer. Can be iterated more than once.
///
/// Iteration checks only sizes. If a batch extends beyond the end of the range, `next` throws
/// [CorruptBatchException] after returning all complete batches before it.
public final class RecordBatches implements Iterable<RecordBatch> {

    private final ByteBuffer buffer;
    private final int from;
    private final int to;

    private RecordBatches(ByteBuffer buffer, int from, int to) {
        this.buffer = buffer;
        this.from = from;
        this.to = to;
    }

    /// Returns the batches between the position and the limit of a buffer.
    ///
    /// @param buffer a big-endian buffer; its position and limit are read once, by this call, and
    ///   are not changed
    public static RecordBatches in(ByteBuffer buffer) {
        return in(buffer, buffer.position(), buffer.limit());
    }

    /// Returns the batches in a range of a buffer.
    ///
    /// @param from the absolute index of the first batch
    /// @param to the absolute index of the end of the last batch, exclusive
    public static RecordBatches in(ByteBuffer buffer, int from, int to) {
        if (from < 0 || from > to || to > buffer.limit()) {
            throw new IllegalArgumentException(
                    "invalid range from "
                            + from
                            + " to "
                            + to
                            + " in a buffer with limit "
                            + buffer.limit());
        }
        return new RecordBatches(buffer.duplicate().limit(to), from, to);
    }

    @Override
    public Iterator<RecordBatch> iterator() {
        return new Iterator<>() {
            private int next = from;

            @Override
            public boolean hasNext() {
                return next < to;
            }

            @Override
            public RecordBatch next() {
                if (next >= to) {
                    throw new NoSuchElementException();
                }
                var batch = RecordBatch.at(buffer, next);
                next += batch.sizeBytes();
                return batch;
            }
        };
    }
}
