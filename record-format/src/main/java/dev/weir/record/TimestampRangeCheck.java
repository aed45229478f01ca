// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Finds the records of a batch whose timestamps are outside a range. Stateless.
public final class TimestampRangeCheck {

    private static final int MAX_INDEXES = 10_000;

    private TimestampRangeCheck() {}

    /// The records outside the range.
    ///
    /// @param firstMs the timestamp of the first one
    /// @param indexes their positions in the batch, from 0; at most the first 10,000
    public record Outliers(long firstMs, List<Integer> indexes) {}

    /// Reads, and if necessary decompresses, all records. A negative timestamp means that a record
    /// has none, and is never outside the range.
    ///
    /// @param batch has passed [BatchValidator#checkForAppend] with the same `maxBatchBytes`
    /// @param minMs inclusive, milliseconds since the Unix epoch
    /// @param maxMs inclusive
    public static Optional<Outliers> findOutliers(
            RecordBatch batch, int maxBatchBytes, long minMs, long maxMs) {
        var indexes = new ArrayList<Integer>();
        long firstMs = 0;
        try (var cursor =
                RecordCursor.scanning(batch, RecordLimits.maxRecordBytes(maxBatchBytes))) {
            for (int i = 0; i < batch.recordCount() && indexes.size() < MAX_INDEXES; i++) {
                cursor.advance();
                long timestampMs = batch.baseTimestampMs() + cursor.timestampDelta();
                if (timestampMs >= 0 && (timestampMs < minMs || timestampMs > maxMs)) {
                    firstMs = indexes.isEmpty() ? timestampMs : firstMs;
                    indexes.add(i);
                }
            }
        }
        return indexes.isEmpty()
                ? Optional.empty()
                : Optional.of(new Outliers(firstMs, List.copyOf(indexes)));
    }
}
