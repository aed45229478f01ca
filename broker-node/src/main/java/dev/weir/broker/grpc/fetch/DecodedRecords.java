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

/// Decodes stored batches for readers that want records: control batches and what lies below the
/// wanted offset are left out. A batch is decompressed only as far as records are taken from it, so
/// an answer needs memory for itself, not for the batch.
///
/// @param records at most as many as asked for
/// @param nextOffset where the next read goes on
public record DecodedRecords(List<StoredRecord> records, long nextOffset) {

    /// What one answer may hold.
    ///
    /// @param records how many
    /// @param bytes of keys, values and headers; a single larger record is given alone
    record Limits(int records, int bytes) {}

    /// Decodes until a limit is reached. A batch that cannot be decoded ends the answer before it,
    /// and is an error where it is the first.
    ///
    /// @param fromOffset first offset wanted
    /// @throws ApiException `STORED_BATCH_CORRUPT`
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

        /// @return whether the next batch may be taken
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
