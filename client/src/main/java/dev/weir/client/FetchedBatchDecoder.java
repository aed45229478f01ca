// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;

/// Makes records of fetched batches, and decides what becomes of damaged ones. Any thread.
final class FetchedBatchDecoder {

    private static final Logger LOG = LoggerFactory.getLogger(FetchedBatchDecoder.class);

    /// What a program gets of a batch.
    ///
    /// @param records from the wanted offset on, up to the damage if there is any
    /// @param nextOffset where reading goes on
    /// @param corruption why it cannot go on there; `null`: it can
    record DecodeResult(
            List<ConsumerRecord> records,
            long nextOffset,
            ClientException.@Nullable CorruptBatch corruption) {}

    private final ReaderConfig config;
    private final LongAdder skippedBatches = new LongAdder();

    FetchedBatchDecoder(ReaderConfig config) {
        this.config = config;
    }

    DecodeResult decode(FetchedBatch fetched) {
        var batch = fetched.batch();
        var records = new ArrayList<ConsumerRecord>(Math.clamp(batch.recordCount(), 0, 64 * 1024));
        long nextOffset = fetched.fromOffset();
        try {
            for (var reader = RecordReader.open(batch); reader.hasNext(); ) {
                var record = reader.next();
                if (record.offset() >= fetched.fromOffset()) {
                    records.add(
                            new ConsumerRecord(fetched.partition(), batch.leaderEpoch(), record));
                    nextOffset = record.offset() + 1;
                }
            }
        } catch (RecordFormatException e) {
            var corruption =
                    new ClientException.CorruptBatch(
                            fetched.partition(),
                            batch.baseOffset(),
                            OptionalLong.of(batch.nextOffset()),
                            String.valueOf(e.getMessage()),
                            e);
            if (!trySkip(corruption)) {
                return new DecodeResult(records, nextOffset, corruption);
            }
        }
        return new DecodeResult(records, batch.nextOffset(), null);
    }

    /// Whether the program does without a damaged batch. Counts it then.
    boolean trySkip(ClientException.CorruptBatch corruption) {
        if (!config.skipCorrupt() || corruption.nextOffset().isEmpty()) {
            return false;
        }
        skippedBatches.increment();
        LOG.warn(
                "{}: the damaged batch at offset {} is left out, reading goes on at {}: {}",
                corruption.partition(),
                corruption.offset(),
                corruption.nextOffset().getAsLong(),
                corruption.detail());
        return true;
    }

    /// Damaged batches that were left out.
    long skippedBatches() {
        return skippedBatches.sum();
    }
}
