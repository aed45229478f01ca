// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/// Tracks which producers may have a transaction marker above the leader's high watermark.
///
/// A partition leader confirms the end of a transaction to the coordinator only once the producer's
/// markers are below the high watermark. Tracking this per producer avoids waiting for the whole
/// log to be replicated. If a producer has no marker above the high watermark, the leader can
/// confirm at once, even while other producers' records are still unreplicated.
///
/// Not thread-safe: owned by the replica's state machine.
final class UncommittedMarkers {

    private final ReplicaContext context;

    /// The offset of each producer's last marker, in ascending order.
    private final SequencedMap<Long, Long> offsets = new LinkedHashMap<>();

    /// The exclusive end of the part of the log whose markers are not tracked.
    private final long untrackedEndOffset;

    /// Must be called before the leader writes its first marker.
    UncommittedMarkers(ReplicaContext context) {
        this.context = context;
        var log = context.log();
        this.untrackedEndOffset =
                log.latestEpoch() == context.committed().leaderEpoch()
                        ? log.epochs().entries().getLast().startOffset()
                        : context.ends().appended();
    }

    void add(long producerId, long offset) {
        while (!offsets.isEmpty()
                && offsets.firstEntry().getValue() < context.highWatermark().offset()) {
            offsets.pollFirstEntry();
        }
        offsets.putLast(producerId, offset);
    }

    /// Moves the markers that were not appended to the last offset of the log. Each may have
    /// replaced the entry of an earlier marker that is not committed yet.
    void onAppendRejected() {
        long lastOffset = context.ends().appended() - 1;
        offsets.replaceAll((_, offset) -> Math.min(offset, lastOffset));
    }

    /// Returns an upper bound for the offset of the last marker that this leader has written for
    /// the producer. It may be -1 if that marker is committed.
    long lastOffset(long producerId) {
        return offsets.getOrDefault(producerId, -1L);
    }

    /// Returns `false` if all markers of the producer are known to be committed.
    boolean mayContain(long producerId) {
        long highWatermark = context.highWatermark().offset();
        if (lastOffset(producerId) >= highWatermark) {
            return true;
        }
        if (untrackedEndOffset <= highWatermark) {
            return false;
        }
        var log = context.log();
        long lastOffset = log.lastOffsetOf(producerId).orElse(Long.MAX_VALUE);
        // The last stable offset is never below the log start, even if a transaction began there.
        long stableOffset = log.lastStableOffset(highWatermark);
        return lastOffset >= stableOffset || stableOffset <= log.logStartOffset();
    }
}
