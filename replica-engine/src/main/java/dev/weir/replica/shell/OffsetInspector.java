// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.record.CorruptBatchException;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;
import dev.weir.replica.core.fetch.OffsetInspection;

import java.util.List;
import java.util.function.Supplier;

/// Reads the batch at one offset of a log and describes it as an [OffsetInspection], for
/// diagnostics. Of the record itself, only the timestamp is exposed.
///
/// Thread-safe. Blocks on the disk.
final class OffsetInspector {

    private OffsetInspector() {}

    /// @param startOffset the first readable offset; the files may still contain earlier records
    static OffsetInspection inspect(PartitionLog log, long startOffset, long offset) {
        if (offset < startOffset) {
            return new OffsetInspection.Removed(startOffset);
        }
        var aborted = log.abortedIndex();
        try {
            return switch (log.read(offset, 1, log.logEndOffset(), true)) {
                case ReadResult.OutOfRange(long start, long end) ->
                        offset < start
                                ? new OffsetInspection.Removed(start)
                                : new OffsetInspection.Unwritten(end);
                case ReadResult.WouldBlock _ ->
                        throw new IllegalStateException("a blocking read returned WouldBlock");
                case ReadResult.Batches(var slice) -> {
                    try {
                        yield slice.sizeBytes() == 0
                                ? absentAt(offset, log.logEndOffset())
                                : inspectBatch(
                                        RecordBatch.at(slice.buffer(), 0),
                                        offset,
                                        () ->
                                                aborted.overlapping(
                                                        slice.baseOffset(), slice.nextOffset()));
                    } finally {
                        slice.release();
                    }
                }
            };
        } catch (CorruptBatchException | LogException.CorruptLogException _) {
            return new OffsetInspection.Corrupt();
        } catch (LogException _) {
            return new OffsetInspection.Unreadable();
        }
    }

    private static OffsetInspection absentAt(long offset, long logEnd) {
        return offset < logEnd
                ? new OffsetInspection.Compacted(logEnd)
                : new OffsetInspection.Unwritten(logEnd);
    }

    /// @param aborted returns the aborted transactions that may contain the batch
    static OffsetInspection inspectBatch(
            RecordBatch batch, long offset, Supplier<List<AbortedTransaction>> aborted) {
        if (batch.baseOffset() > offset) {
            return new OffsetInspection.Compacted(batch.baseOffset());
        }
        if (batch.isControl()) {
            return new OffsetInspection.Control(headerOf(batch));
        }
        try (var records = RecordReader.open(batch)) {
            while (records.hasNext()) {
                var next = records.next();
                if (next.offset() == offset) {
                    return stored(batch, next.timestampMs(), aborted.get());
                }
                if (next.offset() > offset) {
                    return new OffsetInspection.Compacted(next.offset());
                }
            }
            return new OffsetInspection.Compacted(batch.nextOffset());
        } catch (RecordFormatException _) {
            // The batch passed its CRC check when it was read, so this is not corruption on disk.
            return new OffsetInspection.Undecodable(headerOf(batch));
        }
    }

    private static OffsetInspection stored(
            RecordBatch batch, long timestampMs, List<AbortedTransaction> aborted) {
        for (var transaction : aborted) {
            if (transaction.contains(batch)) {
                return new OffsetInspection.Aborted(
                        headerOf(batch), timestampMs, transaction.markerOffset());
            }
        }
        return new OffsetInspection.Stored(headerOf(batch), timestampMs);
    }

    private static OffsetInspection.BatchHeader headerOf(RecordBatch batch) {
        return new OffsetInspection.BatchHeader(
                batch.baseOffset(),
                batch.lastOffset(),
                batch.recordCount(),
                batch.sizeBytes(),
                batch.compression().id(),
                batch.leaderEpoch(),
                batch.maxTimestampMs(),
                batch.producerId(),
                batch.producerEpoch(),
                batch.baseSequence(),
                batch.isTransactional());
    }
}
