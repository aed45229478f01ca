// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.ReadQuery;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.schema.decode.DecodedParts;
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
import java.util.concurrent.CompletableFuture;

/// Decodes the records for one read from stored batches. Control batches and records below the
/// requested offset are skipped.
///
/// A batch is decompressed only as far as needed, so memory use depends on the size of the response
/// and not on that of the batch.
final class RecordDecoder {

    /// The records that a read may hold while it waits for a schema, without counting them.
    private static final int MAX_UNCOUNTED_BYTES = 128 << 10;

    private final int maxRecords;
    private final int maxBytes;
    private final @Nullable DecodingSelector selection;
    private final boolean hasFilter;
    private final List<ResponseRecord> records = new ArrayList<>();
    private long nextOffset;
    private long bytes;

    /// @param fromOffset the first offset to return, inclusive
    /// @param maxBytes the maximum size of keys, values and headers; a larger record is returned
    ///   alone
    /// @param selection null if the read neither filters nor decodes with schemas
    RecordDecoder(
            long fromOffset,
            int maxRecords,
            int maxBytes,
            @Nullable DecodingSelector selection,
            boolean hasFilter) {
        this.selection = selection;
        this.hasFilter = hasFilter;
        this.nextOffset = fromOffset;
        this.maxRecords = maxRecords;
        this.maxBytes = maxBytes;
    }

    /// Decodes records until a limit is reached, a schema is missing or a batch is corrupt. A
    /// further call with the same data continues there.
    ///
    /// @throws ApiException `STORED_BATCH_CORRUPT` if a batch is corrupt and no record precedes the
    ///   corruption
    ReadQuery.Result decode(FetchOutcome.Data data, PartitionErrors errors) {
        for (var batch : RecordBatches.in(data.slice().buffer())) {
            try {
                if (!batch.isControl() && batch.nextOffset() > nextOffset && !add(batch)) {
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
        var selector = hasFilter && selection != null ? selection.selector : null;
        return new ReadQuery.Result(
                records,
                nextOffset,
                ReadBounds.of(data),
                selector == null ? Optional.empty() : Optional.of(selector.counts()),
                selector == null ? 0 : selector.filteredBytes());
    }

    /// Starts to load the schema at which [#decode] has stopped. Returns null if none is missing,
    /// or if there are enough records for a response.
    @Nullable CompletableFuture<?> loadMissingSchema() {
        return selection != null && selection.lookups().hasMissing() && bytes <= MAX_UNCOUNTED_BYTES
                ? selection.lookups().loadMissing()
                : null;
    }

    /// Adds the batch's records. Returns false if a limit was reached before its end.
    private boolean add(RecordBatch batch) {
        try (var reader = RecordReader.open(batch)) {
            while (reader.hasNext()) {
                var record = reader.next();
                if (record.offset() < nextOffset) {
                    continue;
                }
                if (!tryAdd(record)) {
                    return false;
                }
                nextOffset = record.offset() + 1;
            }
        }
        return true;
    }

    /// Adds a record or leaves it out. Returns false if the read must stop before it.
    private boolean tryAdd(Record record) {
        if (!fits(RecordCopies.sizeOf(record))
                || (selection != null
                        && (selection.selector.isExhausted() || !selection.isReady(record)))) {
            return false;
        }
        var decoded = selection == null ? DecodedParts.NONE : selection.select(record);
        if (decoded != null) {
            var copy = ResponseRecord.copyOf(record, decoded);
            long size = copy.sizeBytes();
            if (!fits(size)) {
                return false;
            }
            records.add(copy);
            bytes += size;
        }
        return true;
    }

    private boolean fits(long size) {
        return records.isEmpty() || (records.size() < maxRecords && bytes + size <= maxBytes);
    }
}
