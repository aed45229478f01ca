// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import dev.weir.record.RecordBatch;

import java.util.OptionalLong;

/// Where reading of one partition stands.
///
/// **Invariant:** once known, the position never goes back, over any number of subscriptions;
/// neither do the leader epoch and the high watermark. It never covers a record that the program
/// did not get: commits go by it.
public final class FetchPosition {

    /// What to do with a batch that was pushed.
    public enum BatchAction {
        /// It has records from the position on.
        DELIVER,
        /// It lies below the position, or holds no records for consumers.
        SKIP,
        /// It fails its CRC.
        CORRUPT
    }

    /// Stands for a leader epoch that nobody told.
    public static final int NO_EPOCH = -1;

    private static final long UNKNOWN = -1;

    private long position;
    private long highWatermark = UNKNOWN;
    private int leaderEpoch;

    /// A cursor that begins where a node says.
    public FetchPosition() {
        this(OptionalLong.empty(), NO_EPOCH);
    }

    /// A cursor before its first answer.
    ///
    /// @param position offset to begin at; empty: a node is to say it
    /// @param leaderEpoch highest one heard of; [#NO_EPOCH]: none
    public FetchPosition(OptionalLong position, int leaderEpoch) {
        this.position = position.orElse(UNKNOWN);
        this.leaderEpoch = leaderEpoch;
    }

    /// Offset of the next record wanted; empty until a node has said where the start is.
    public OptionalLong position() {
        return position == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(position);
    }

    /// Highest high watermark heard of, exclusive.
    public OptionalLong highWatermark() {
        return highWatermark == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(highWatermark);
    }

    /// Highest leader epoch heard of; [#NO_EPOCH]: none.
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /// A node answered.
    ///
    /// @param startOffset what the subscription's start stands for, in its first answer
    public void onResponse(long newHighWatermark, int newLeaderEpoch, OptionalLong startOffset) {
        highWatermark = Math.max(highWatermark, newHighWatermark);
        leaderEpoch = Math.max(leaderEpoch, newLeaderEpoch);
        if (position == UNKNOWN && startOffset.isPresent()) {
            position = startOffset.getAsLong();
        }
    }

    /// A batch was pushed. The position stays before what is to be delivered until [#advanceTo].
    ///
    /// @throws IllegalStateException if the start is not known yet: a node says it before it pushes
    public BatchAction onBatch(RecordBatch batch) {
        if (position == UNKNOWN) {
            throw new IllegalStateException("a batch before the start offset");
        }
        if (batch.nextOffset() <= position) {
            return BatchAction.SKIP;
        }
        if (batch.computeCrc() != batch.crc()) {
            return BatchAction.CORRUPT;
        }
        if (batch.isControl()) {
            position = batch.nextOffset();
            return BatchAction.SKIP;
        }
        return BatchAction.DELIVER;
    }

    /// The program has everything below an offset, or does without it.
    public void advanceTo(long nextOffset) {
        position = Math.max(position, nextOffset);
    }
}
