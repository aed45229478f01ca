// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;

import java.util.BitSet;
import java.util.LinkedHashMap;

/// Finds the transaction markers that a compaction pass may remove. A marker may be removed if the
/// same producer's next marker has the same outcome (commit or abort).
///
/// The rule is needed because replicas compact at different times. A lagging follower may have a
/// transaction's batches but never receive its marker, because the leader has already removed that
/// marker. The follower then ends the transaction at the producer's next marker. The rule ensures
/// that such a marker exists and has the right outcome, however far the follower lags. As a result,
/// compaction keeps each producer's last marker, and the last marker before each change of outcome.
///
/// Before asking which markers may be removed, the caller must pass the log's control batches to
/// [#observe], in offset order. Not thread-safe.
final class RedundantMarkers {

    /// Beyond this number, the producer whose marker is oldest is forgotten and that marker stays.
    private static final int MAX_PRODUCERS = 100_000;

    /// @param ordinal the number of control batches before this one
    private record LastMarker(int ordinal, boolean isCommit) {}

    private final LinkedHashMap<Long, LastMarker> lastMarkers = new LinkedHashMap<>();
    private final BitSet redundant = new BitSet();
    private int observed;

    /// Records the next control batch.
    void observe(RecordBatch control) {
        int ordinal = observed++;
        var marker = EndMarker.decode(control).orElse(null);
        if (marker == null) {
            return;
        }
        var previous =
                lastMarkers.putLast(
                        marker.producerId(), new LastMarker(ordinal, marker.isCommit()));
        if (previous != null && previous.isCommit() == marker.isCommit()) {
            redundant.set(previous.ordinal());
        }
        if (lastMarkers.size() > MAX_PRODUCERS) {
            lastMarkers.pollFirstEntry();
        }
    }

    /// Returns whether a control batch may be removed.
    ///
    /// @param ordinal the number of control batches before it
    boolean isRedundant(int ordinal) {
        return redundant.get(ordinal);
    }
}
