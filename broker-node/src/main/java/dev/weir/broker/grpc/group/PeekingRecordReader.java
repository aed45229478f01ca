// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.client.FetchedBatch;
import dev.weir.record.Record;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

/// A stored batch with its records open, from the wanted offset on. It is decompressed as they are
/// taken, and holds little more than the next one, however large the batch becomes. One thread at a
/// time.
final class PeekingRecordReader implements AutoCloseable {

    private final long fromOffset;
    private final RecordReader records;
    private @Nullable Record next;

    /// @throws dev.weir.record.RecordFormatException if it cannot be decoded
    PeekingRecordReader(FetchedBatch fetched) {
        this.fromOffset = fetched.fromOffset();
        this.records = RecordReader.open(fetched.batch());
    }

    /// The next record, which stays the next one until [#advance]; `null`: there is none.
    ///
    /// @throws dev.weir.record.RecordFormatException if the rest cannot be decoded
    @Nullable Record peek() {
        while (next == null && records.hasNext()) {
            var record = records.next();
            next = record.offset() < fromOffset ? null : record;
        }
        return next;
    }

    void advance() {
        next = null;
    }

    @Override
    public void close() {
        records.close();
    }
}
