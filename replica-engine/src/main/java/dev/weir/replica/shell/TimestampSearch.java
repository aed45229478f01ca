// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import java.util.Optional;

/// Looks up offsets by record timestamp within a range of a log, for list-offsets requests.
///
/// Thread-safe. Blocks on the disk.
///
/// @param startOffset the start of the range, inclusive
/// @param endOffset the end of the range, exclusive
record TimestampSearch(PartitionLog log, long startOffset, long endOffset) {

    /// The offset and timestamp of a matching record.
    record Hit(long offset, long timestampMs) {}

    /// Returns the first record whose timestamp is at least `timestampMs`, or empty if there is
    /// none.
    ///
    /// @throws dev.weir.log.error.LogException if the log cannot be read
    /// @throws dev.weir.record.RecordFormatException if a batch cannot be decoded
    Optional<Hit> firstAtOrAfter(long timestampMs) {
        var from = startOffset;
        while (true) {
            var batch = log.offsetForTimestamp(timestampMs, from, endOffset);
            if (batch.isEmpty()
                    || !(log.read(batch.get().offset(), 1, endOffset, true)
                            instanceof ReadResult.Batches(var slice))) {
                return Optional.empty();
            }
            try {
                var hit = firstIn(RecordBatch.at(slice.buffer(), 0), startOffset, timestampMs);
                if (hit.isPresent()) {
                    return hit;
                }
                // The record that gave the batch its maximum timestamp has been removed.
                from = slice.nextOffset();
            } finally {
                slice.release();
            }
        }
    }

    /// Returns the first record with the largest timestamp. Throws the same exceptions as
    /// [#firstAtOrAfter].
    Optional<Hit> maxTimestamp() {
        var best = Optional.<Hit>empty();
        long low = -1;
        long high = log.segments().stream().mapToLong(SegmentInfo::maxTimestampMs).max().orElse(-1);
        // The first probe usually succeeds. But a segment's maximum timestamp may belong to an
        // uncommitted or removed record, in which case this becomes a binary search.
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

    /// Returns the first record of a batch that has at least the given offset and timestamp.
    static Optional<Hit> firstIn(RecordBatch batch, long startOffset, long timestampMs) {
        try (var records = RecordReader.open(batch)) {
            while (records.hasNext()) {
                var next = records.next();
                if (next.timestampMs() >= timestampMs && next.offset() >= startOffset) {
                    return Optional.of(new Hit(next.offset(), next.timestampMs()));
                }
            }
        }
        return Optional.empty();
    }
}
