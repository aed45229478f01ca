// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.ReadQuery;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;
import dev.weir.replica.FetchOutcome;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Decodes the records for one read from stored batches. Control batches and records below the
/// requested offset are skipped.
///
/// A batch is decompressed only as far as needed, so memory use depends on the size of the response
/// and not on that of the batch.
final class RecordDecoder {

    private final int maxRecords;
    private final int maxBytes;
    private final @Nullable RecordSelector selector;
    private final List<Record> records = new ArrayList<>();
    private long nextOffset;
    private long bytes;

    /// @param fromOffset the first offset to return, inclusive
    /// @param maxBytes the maximum size of keys, values and headers; a larger record is returned
    ///   alone
    /// @param selector applies the filter of the read; null if it has none
    RecordDecoder(
            long fromOffset, int maxRecords, int maxBytes, @Nullable RecordSelector selector) {
        this.selector = selector;
        this.nextOffset = fromOffset;
        this.maxRecords = maxRecords;
        this.maxBytes = maxBytes;
    }

    /// Decodes records until a limit is reached or a batch is corrupt.
    ///
    /// @throws ApiException `STORED_BATCH_CORRUPT` if a batch is corrupt and no record precedes the
    ///   corruption
    ReadQuery.Result decode(FetchOutcome.Data data, PartitionErrors errors) {
        for (var batch : RecordBatches.in(data.slice().buffer())) {
            try {
                if (!batch.isControl() && !add(batch)) {
                    break;
                }
                nextOffset = Math.max(nextOffset, batch.nextOffset());
            } catch (RecordFormatException corrupt) {
                if (records.isEmpty()) {
                    throw new ApiException(
                            errors.corruptBatch(
                                    batch.baseOffset(),
                                    OptionalLong.of(batch.nextOffset()),
                                    String.valueOf(corrupt.getMessage())));
                }
                break;
            }
        }
        return new ReadQuery.Result(
                records,
                nextOffset,
                ReadBounds.of(data),
                selector == null ? Optional.empty() : Optional.of(selector.counts()),
                selector == null ? 0 : selector.filteredBytes());
    }

    /// Adds the batch's records. Returns false if a limit was reached before its end.
    private boolean add(RecordBatch batch) {
        try (var reader = RecordReader.open(batch)) {
            while (reader.hasNext()) {
                var record = reader.next();
                if (record.offset() < nextOffset) {
                    continue;
                }
                long size = RecordCopies.sizeOf(record);
                boolean isFull = records.size() >= maxRecords || bytes + size > maxBytes;
                if ((isFull && !records.isEmpty())
                        || (selector != null && selector.isExhausted())) {
                    return false;
                }
                if (selector == null || selector.select(record)) {
                    records.add(RecordCopies.copy(record, Integer.MAX_VALUE));
                    bytes += size;
                }
                nextOffset = record.offset() + 1;
            }
        }
        return true;
    }
}
