// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.service.fetch.filter.GroupDecision;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.group.share.core.ShareLimits;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/// Reduces stored batches to what a share group's coordinator needs: the offsets to deliver, their
/// sizes and, for order per key, the hashes of their keys.
///
/// The group never returns to an offset that a summary leaves out. A record that the filter cannot
/// evaluate is therefore included, and a summary ends before a record that is corrupt or whose
/// schema is not loaded yet.
///
/// Not thread-safe; summarizes one read.
final class ScanSummarizer {

    /// The cost after which a scan gives up its thread, in the steps of [RecordMatcher].
    private static final long MAX_STEPS = 4_000_000;

    private final ScanQuery query;
    private final RecordMatcher filter;
    private final SchemaDecoder decoder;
    private final DecodeScope scope;
    private final List<ScanOutcome.Run> runs = new ArrayList<>();
    private long nextOffset;
    private int recordCount;
    private long steps;

    /// @param offset the first offset to examine
    /// @param scope the parts to decode for the filter
    ScanSummarizer(
            ScanQuery query,
            long offset,
            RecordMatcher filter,
            SchemaDecoder decoder,
            DecodeScope scope) {
        this.query = query;
        this.nextOffset = offset;
        this.filter = filter;
        this.decoder = decoder;
        this.scope = scope;
    }

    /// Returns whether the headers of the batches are not enough for a summary.
    static boolean needsDecoding(ScanQuery query, RecordBatches batches) {
        for (var batch : batches) {
            if (needsDecoding(query, batch)) {
                return true;
            }
        }
        return false;
    }

    private static boolean needsDecoding(ScanQuery query, RecordBatch batch) {
        boolean hasGaps = batch.recordCount() != batch.lastOffsetDelta() + 1;
        return hasRecords(batch) && (hasGaps || query.hashesKeys() || !query.filter().isEmpty());
    }

    private static boolean hasRecords(RecordBatch batch) {
        return !batch.isControl() && batch.recordCount() != 0;
    }

    /// Returns the hash of a key, which is 0 only for a null key. Groups store these values, so the
    /// function must never change.
    static long hash(@Nullable ByteBuffer key) {
        if (key == null) {
            return 0;
        }
        var bytes = new byte[key.remaining()];
        key.get(key.position(), bytes);
        var high = new CRC32C();
        high.update(bytes);
        var low = new CRC32();
        low.update(bytes);
        long hash = (high.getValue() << Integer.SIZE) | low.getValue();
        return hash == 0 ? 1 : hash;
    }

    /// Summarizes batches until a limit is reached.
    ///
    /// @throws RecordFormatException if the first record to examine is corrupt
    ScanOutcome.Summary summarize(RecordBatches batches, long logStartOffset, LogVersion log) {
        var lastBatch = log.lastBatch();
        long startOffset = nextOffset;
        try {
            for (var batch : batches) {
                if (recordCount >= query.maxRecords() || isExhausted()) {
                    break;
                }
                if (batch.nextOffset() > nextOffset) {
                    if (hasRecords(batch)) {
                        lastBatch =
                                Optional.of(new LogVersion.Batch(batch.baseOffset(), batch.crc()));
                    }
                    add(batch);
                }
            }
        } catch (RecordFormatException e) {
            if (nextOffset == startOffset) {
                throw e;
            }
        }
        return new ScanOutcome.Summary(
                List.copyOf(runs), nextOffset, logStartOffset, log.withLastBatch(lastBatch));
    }

    private boolean isExhausted() {
        return recordCount >= ShareLimits.MAX_RECORDS
                || steps >= MAX_STEPS
                || decoder.lookups().hasMissing();
    }

    private void add(RecordBatch batch) {
        if (needsDecoding(query, batch)) {
            addRecords(batch);
        } else if (hasRecords(batch)) {
            long first = Math.max(nextOffset, batch.baseOffset());
            int count =
                    (int)
                            Math.min(
                                    batch.nextOffset() - first,
                                    (long) ShareLimits.MAX_RECORDS - recordCount);
            recordCount += count;
            nextOffset = first + count;
            addRun(batch, first, count, nextOffset == batch.nextOffset(), List.of(), false);
        } else {
            nextOffset = batch.nextOffset();
        }
    }

    private void addRecords(RecordBatch batch) {
        long first = nextOffset;
        var hashes = new ArrayList<Long>();
        boolean isRunUndecided = false;
        try (var reader = RecordReader.open(batch)) {
            while (reader.hasNext() && !isExhausted()) {
                var record = reader.next();
                if (record.offset() >= nextOffset && !decoder.isReady(record, scope)) {
                    return;
                }
                var decision = record.offset() >= nextOffset ? decide(record) : GroupDecision.SKIP;
                if (decision != GroupDecision.SKIP) {
                    boolean isUndecided = decision != GroupDecision.DELIVER;
                    if (record.offset() != first + hashes.size() || isUndecided != isRunUndecided) {
                        addRun(batch, first, hashes.size(), false, hashes, isRunUndecided);
                        isRunUndecided = isUndecided;
                        hashes.clear();
                        first = record.offset();
                    }
                    hashes.add(query.hashesKeys() ? hash(record.key()) : 0);
                    recordCount++;
                }
                nextOffset = Math.max(nextOffset, record.offset() + 1);
            }
            if (!reader.hasNext()) {
                nextOffset = batch.nextOffset();
            }
        } finally {
            addRun(
                    batch,
                    first,
                    hashes.size(),
                    nextOffset == batch.nextOffset(),
                    hashes,
                    isRunUndecided);
        }
    }

    private GroupDecision decide(Record record) {
        var evaluation = filter.evaluateForGroup(record, decoder.decode(record, scope));
        steps += evaluation.steps() + decoder.takeSteps();
        return evaluation.decision();
    }

    private void addRun(
            RecordBatch batch,
            long first,
            int count,
            boolean endsBatch,
            List<Long> hashes,
            boolean isUndecided) {
        if (count > 0) {
            int recordBytes = Math.ceilDiv(batch.sizeBytes(), batch.recordCount());
            runs.add(
                    new ScanOutcome.Run(
                            first,
                            count,
                            recordBytes,
                            endsBatch,
                            query.hashesKeys() ? List.copyOf(hashes) : List.of(),
                            isUndecided));
        }
    }
}
