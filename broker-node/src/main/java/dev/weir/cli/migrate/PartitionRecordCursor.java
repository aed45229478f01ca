// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;

/// One side's records of a partition, in order, up to an offset. One thread.
abstract class PartitionRecordCursor implements AutoCloseable {

    private final Deque<Record> records = new ArrayDeque<>();
    private final long endOffset;

    /// Of the next batch.
    private long nextOffset;

    /// @param endOffset exclusive
    PartitionRecordCursor(long nextOffset, long endOffset) {
        this.nextOffset = nextOffset;
        this.endOffset = endOffset;
    }

    /// Gets more, from an offset on: calls [#add] or [#skipTo].
    abstract void fetch(long offset);

    /// The first offset that is still there, asked now.
    abstract long startOffset();

    /// The next record, which stays the next one; `null`: there is no more.
    final @Nullable Record peek() {
        while (records.isEmpty() && nextOffset < endOffset) {
            fetch(nextOffset);
        }
        return records.peek();
    }

    final void remove() {
        records.remove();
    }

    /// Leaves out what is before an offset.
    final void skipTo(long offset) {
        records.removeIf(record -> record.offset() < offset);
        nextOffset = Math.max(nextOffset, offset);
    }

    final void add(RecordBatch batch) {
        try (var reader = RecordReader.open(batch)) {
            reader.forEachRemaining(
                    record -> {
                        if (record.offset() >= nextOffset && record.offset() < endOffset) {
                            records.add(record);
                        }
                    });
        }
        nextOffset = Math.max(nextOffset, batch.nextOffset());
    }

    @Override
    public void close() {
        records.clear();
    }
}
