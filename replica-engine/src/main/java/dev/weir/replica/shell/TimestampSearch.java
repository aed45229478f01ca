// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import java.util.Optional;

/// Finds records by their timestamps.
///
/// **Threading:** any thread that may wait for the disk.
///
/// @param startOffset records below it are not looked at
/// @param endOffset exclusive; records from it on are not looked at
record TimestampSearch(PartitionLog log, long startOffset, long endOffset) {

    /// A record that was found.
    record Hit(long offset, long timestampMs) {}

    /// The first record at or after a time.
    ///
    /// @throws dev.weir.log.LogException if the log cannot be read
    /// @throws dev.weir.record.RecordFormatException if a batch cannot
    Optional<Hit> firstAtOrAfter(long timestampMs) {
        var from = startOffset;
        while (true) {
            var batch = log.offsetForTimestamp(timestampMs, from, endOffset);
            if (batch.isEmpty()
                    || !(log.read(batch.get().offset(), 1, endOffset, true)
                            instanceof ReadResult.Batches(var slice))) {
                return Optional.empty();
            }
            try (var records = RecordReader.open(RecordBatch.at(slice.buffer(), 0))) {
                while (records.hasNext()) {
                    var next = records.next();
                    if (next.timestampMs() >= timestampMs && next.offset() >= startOffset) {
                        return Optional.of(new Hit(next.offset(), next.timestampMs()));
                    }
                }
                // What the batch owes its time to is not there any more.
                from = slice.nextOffset();
            } finally {
                slice.release();
            }
        }
    }

    /// The record with the largest timestamp, the first of several. Throws as [#firstAtOrAfter].
    Optional<Hit> maxTimestamp() {
        var best = Optional.<Hit>empty();
        long low = -1;
        long high = log.segments().stream().mapToLong(SegmentInfo::maxTimestampMs).max().orElse(-1);
        // Most often the first look finds it. The segments' times may be those of records that are
        // not committed yet, or gone: then the halves between what is there and what is not.
        long probeMs = high;
        while (low < high) {
            var hit = firstAtOrAfter(probeMs);
            if (hit.isPresent()) {
                best = hit;
                low = hit.get().timestampMs();
            } else {
                high = probeMs - 1;
            }
            probeMs = high - (high - low) / 2;
        }
        return best;
    }
}
