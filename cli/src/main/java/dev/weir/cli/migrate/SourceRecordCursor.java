// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.client.TopicPartition;
import dev.weir.record.RecordBatch;

import org.apache.kafka.common.protocol.Errors;

/// Iterates over the committed records of a partition in the source cluster. Not thread-safe.
final class SourceRecordCursor extends PartitionRecordCursor {

    /// The fetch wait time. A fetch returns as soon as it has records, but the broker may have to
    /// read them from remote storage.
    private static final int FETCH_WAIT_MS = 10_000;

    private final SourceClusterClient source;
    private final TopicPartition partition;

    /// Creates a cursor from `startOffset` (inclusive) to `endOffset` (exclusive).
    SourceRecordCursor(
            SourceClusterClient source,
            TopicPartition partition,
            long startOffset,
            long endOffset) {
        super(startOffset, endOffset);
        this.source = source;
        this.partition = partition;
    }

    @Override
    void fetch(long offset) {
        var fetched = source.fetch(partition, offset, FETCH_WAIT_MS);
        if (fetched.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
            skipTo(Math.max(offset + 1, startOffset()));
            return;
        }
        var batches = SourceBatchConverter.convert(partition, fetched, offset);
        batches.forEach(batch -> add(RecordBatch.peek(batch, 0)));
    }

    @Override
    long startOffset() {
        return source.bounds(partition).start();
    }
}
