// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.util.List;
import java.util.Optional;

/// A non-empty range of offsets in a remote log: a page, a data object or a chunk.
///
/// In a list of ranges, each starts where the previous one ends. Offsets that compaction removed
/// belong to the range of the next batch. A lookup descends from [Manifest#ranges] to
/// [ManifestPage#entries] and [ChunkIndex#chunks], with the same methods at each level.
public sealed interface RemoteRange permits ManifestRange, ChunkEntry {

    /// The largest timestamp of a range whose batches have none.
    long NO_TIMESTAMP = -1;

    /// Returns the first offset. The first batch can start before or after it.
    long startOffset();

    /// Returns the end offset, exclusive.
    long endOffset();

    /// Returns the largest timestamp of the batches, or [#NO_TIMESTAMP].
    long maxTimestampMs();

    /// Returns a view of the ranges that end after `offset`.
    static <T extends RemoteRange> List<T> from(List<T> ranges, long offset) {
        var low = 0;
        var high = ranges.size();
        while (low < high) {
            var middle = (low + high) >>> 1;
            if (ranges.get(middle).endOffset() <= offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return ranges.subList(low, ranges.size());
    }

    /// Returns the range that contains `offset`.
    static <T extends RemoteRange> Optional<T> find(List<T> ranges, long offset) {
        var rest = from(ranges, offset);
        return rest.isEmpty() || rest.getFirst().startOffset() > offset
                ? Optional.empty()
                : Optional.of(rest.getFirst());
    }

    /// Returns the first range that ends after `fromOffset` and has a timestamp of at least
    /// `timestampMs`. That timestamp may belong to a record below `fromOffset`, so a caller that
    /// finds no match in the range continues at its end offset.
    static <T extends RemoteRange> Optional<T> findByTimestamp(
            List<T> ranges, long timestampMs, long fromOffset) {
        return from(ranges, fromOffset).stream()
                .filter(range -> range.maxTimestampMs() >= timestampMs)
                .findFirst();
    }
}
