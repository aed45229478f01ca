// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.api.v1.StoredRecord;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.net.RecordProtos;
import dev.weir.log.LogSlice;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// The records decoded from stored batches for one `Read` response. Control batches and records
/// below the requested offset are skipped.
///
/// A batch is decompressed only as far as needed, so memory use depends on the size of the response
/// and not on that of the batch.
///
/// @param nextOffset the offset at which the next read continues
public record DecodedRecords(List<StoredRecord> records, long nextOffset) {

    /// The limits of one response.
    ///
    /// @param records the maximum number of records
    /// @param bytes the maximum size of keys, values and headers; a larger record is returned alone
    record Limits(int records, int bytes) {}

    /// Decodes records until a limit is reached or a batch is corrupt.
    ///
    /// @param fromOffset the first offset to return, inclusive
    /// @throws ApiException `STORED_BATCH_CORRUPT` if a batch is corrupt and no record precedes the
    ///   corruption
    static DecodedRecords decode(
            LogSlice slice, long fromOffset, Limits limits, PartitionErrors errors) {
        var decoder = new Decoder(fromOffset, limits);
        for (var batch : RecordBatches.in(slice.buffer())) {
            if (batch.isControl()) {
                decoder.skip(batch);
                continue;
            }
            try {
                if (!decoder.add(batch)) {
                    break;
                }
            } catch (RecordFormatException corrupt) {
                if (decoder.records.isEmpty()) {
                    throw new ApiException(
                            errors.corruptBatch(
                                    batch.baseOffset(),
                                    OptionalLong.of(batch.nextOffset()),
                                    String.valueOf(corrupt.getMessage())));
                }
                break;
            }
        }
        return new DecodedRecords(decoder.records, decoder.next);
    }

    private static final class Decoder {

        private final Limits limits;
        private final List<StoredRecord> records = new ArrayList<>();
        private long next;
        private long bytes;

        Decoder(long fromOffset, Limits limits) {
            this.next = fromOffset;
            this.limits = limits;
        }

        void skip(RecordBatch batch) {
            next = Math.max(next, batch.nextOffset());
        }

        /// Adds the batch's records. Returns false if a limit was reached before its end.
        boolean add(RecordBatch batch) {
            try (var reader = RecordReader.open(batch)) {
                while (reader.hasNext()) {
                    var record = reader.next();
                    if (record.offset() < next) {
                        continue;
                    }
                    long size = RecordProtos.sizeOf(record);
                    boolean full = records.size() >= limits.records || bytes + size > limits.bytes;
                    if (full && !records.isEmpty()) {
                        return false;
                    }
                    records.add(RecordProtos.of(record));
                    bytes += size;
                    next = record.offset() + 1;
                }
            }
            skip(batch);
            return true;
        }
    }
}
