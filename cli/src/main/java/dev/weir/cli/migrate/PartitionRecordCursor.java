// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Deque;

/// Iterates over a partition's records in the source or target cluster, in offset order up to an
/// end offset, for migration verification. Not thread-safe.
abstract class PartitionRecordCursor implements AutoCloseable {

    private final Deque<Record> records = new ArrayDeque<>();
    private final long endOffset;

    /// The offset of the next fetch.
    private long nextOffset;

    /// Creates a cursor for the offsets from `nextOffset` (inclusive) to `endOffset` (exclusive).
    PartitionRecordCursor(long nextOffset, long endOffset) {
        this.nextOffset = nextOffset;
        this.endOffset = endOffset;
    }

    /// Fetches records starting at `offset`, and calls [#add] or [#skipTo].
    abstract void fetch(long offset);

    /// Queries the current log start offset.
    abstract long startOffset();

    /// Returns the next record without consuming it, or `null` at the end.
    final @Nullable Record peek() {
        while (records.isEmpty() && nextOffset < endOffset) {
            fetch(nextOffset);
        }
        return records.peek();
    }

    final void remove() {
        records.remove();
    }

    /// Skips all records below `offset`.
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
