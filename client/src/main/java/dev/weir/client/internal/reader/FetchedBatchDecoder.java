// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.client.ClientException;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.FetchedBatch;
import dev.weir.client.ReaderConfig;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;

/// Decodes fetched batches into [ConsumerRecord]s, and skips or reports corrupt batches according
/// to the reader's configuration. Thread-safe.
public final class FetchedBatchDecoder {

    private static final Logger LOG = LoggerFactory.getLogger(FetchedBatchDecoder.class);

    /// The result of decoding a batch.
    ///
    /// @param records the records from the requested offset up to the end of the batch or the
    ///   corruption
    /// @param nextOffset the offset at which reading continues
    /// @param corruption the corruption that blocks reading at `nextOffset`, or `null` if there is
    ///   none
    public record DecodeResult(
            List<ConsumerRecord> records,
            long nextOffset,
            ClientException.@Nullable CorruptBatch corruption) {}

    private final ReaderConfig config;
    private final LongAdder skippedBatches = new LongAdder();

    FetchedBatchDecoder(ReaderConfig config) {
        this.config = config;
    }

    public DecodeResult decode(FetchedBatch fetched) {
        var batch = fetched.batch();
        var records = new ArrayList<ConsumerRecord>(Math.clamp(batch.recordCount(), 0, 64 * 1024));
        long nextOffset = fetched.fromOffset();
        try {
            for (var reader = RecordReader.open(batch); reader.hasNext(); ) {
                var record = reader.next();
                if (record.offset() >= fetched.fromOffset()) {
                    records.add(
                            ConsumerRecord.of(fetched.partition(), batch.leaderEpoch(), record));
                    nextOffset = record.offset() + 1;
                }
            }
        } catch (LinkageError e) {
            // The batch is intact, but its codec cannot be loaded.
            throw new ClientException.IncompatibleClasspath(e);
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

    /// Counts and logs a corrupt batch and returns true, if skipping is enabled and the next offset
    /// is known.
    boolean trySkip(ClientException.CorruptBatch corruption) {
        if (!config.skipCorrupt() || corruption.nextOffset().isEmpty()) {
            return false;
        }
        skippedBatches.increment();
        LOG.warn(
                "{}: skipping the corrupt batch at offset {} and resuming at offset {}: {}",
                corruption.partition(),
                corruption.offset(),
                corruption.nextOffset().getAsLong(),
                corruption.detail());
        return true;
    }

    /// Returns the number of corrupt batches that were skipped.
    public long skippedBatches() {
        return skippedBatches.sum();
    }
}
