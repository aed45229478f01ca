// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import dev.weir.record.RecordBatch;

import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;

/// A reader's position in one partition: the next offset to deliver, and the highest leader epoch,
/// high watermark and last stable offset seen.
///
/// Invariant: these values never decrease, even across subscriptions, unless the log has lost
/// records; see [#rewindIfDiverged]. The position never passes a record that the application has
/// not received, because offset commits are based on it.
///
/// The leader epochs of earlier positions are remembered, so that a commit of such a position, or a
/// seek back to it, can be validated like the current one (KIP-320).
public final class FetchPosition {

    /// The action to take for a received batch.
    public enum BatchAction {
        /// Deliver the batch, which ends after the position.
        DELIVER,
        /// Deliver only the offsets of the batch, which is a control batch.
        DELIVER_OFFSETS,
        /// Skip the batch, which is below the position.
        SKIP,
        /// The batch failed its CRC check.
        CORRUPT
    }

    /// The value of an unknown leader epoch.
    public static final int NO_EPOCH = -1;

    private static final long UNKNOWN = -1;

    /// Bounds [#epochs]. Positions before the oldest remembered epoch have none.
    private static final int MAX_EPOCHS = 64;

    /// The positions that a divergence has undone: above `fromOffset`, up to and including
    /// `toOffset`.
    private record LostRange(long fromOffset, long toOffset, int leaderEpoch) {}

    /// Each value of [#lastFetchedEpoch], by the first position at which it applied.
    private final NavigableMap<Long, Integer> epochs = new TreeMap<>();

    private LostRange lastLost = new LostRange(UNKNOWN, UNKNOWN, NO_EPOCH);
    private long position;
    private long highWatermark = UNKNOWN;
    private long lastStableOffset = UNKNOWN;
    private int leaderEpoch;
    private int lastFetchedEpoch = NO_EPOCH;

    /// Creates a position whose start offset will be resolved by a node.
    public FetchPosition() {
        this(OptionalLong.empty(), NO_EPOCH);
    }

    /// Creates a position.
    ///
    /// @param position the start offset, or empty if a node must resolve it
    /// @param leaderEpoch the highest known leader epoch, or [#NO_EPOCH]
    public FetchPosition(OptionalLong position, int leaderEpoch) {
        this.position = position.orElse(UNKNOWN);
        this.leaderEpoch = leaderEpoch;
    }

    /// Returns the offset of the next record to deliver, or empty until the start offset is
    /// resolved.
    public OptionalLong position() {
        return position == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(position);
    }

    /// Returns the highest high watermark received (exclusive), or empty before the first response.
    public OptionalLong highWatermark() {
        return highWatermark == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(highWatermark);
    }

    /// Returns the highest last stable offset received (exclusive), or empty before the first.
    public OptionalLong lastStableOffset() {
        return lastStableOffset == UNKNOWN
                ? OptionalLong.empty()
                : OptionalLong.of(lastStableOffset);
    }

    /// Applies the last stable offset of a fetch response.
    public void onLastStableOffset(long offset) {
        lastStableOffset = Math.max(lastStableOffset, offset);
    }

    /// Returns the highest known leader epoch, or [#NO_EPOCH].
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /// Returns the leader epoch of the batch that the position last advanced in, or else the
    /// [assumed][#assumeEpoch] one. Negative if it is unknown.
    public int lastFetchedEpoch() {
        return lastFetchedEpoch;
    }

    /// Sets the epoch of the position, unless it has one or is not resolved yet.
    ///
    /// @param epoch the epoch that was committed with the position, or that of a leader whose log
    ///   reaches it; may be [#NO_EPOCH]
    public void assumeEpoch(int epoch) {
        if (lastFetchedEpoch < 0 && position != UNKNOWN) {
            setEpochFrom(position, epoch);
        }
    }

    /// Takes over the epochs of the position before a seek, if that one has passed this one.
    public void inheritEpochs(FetchPosition previous) {
        lastLost = previous.lastLost;
        if (position != UNKNOWN && position <= previous.position) {
            epochs.putAll(previous.epochs.headMap(position, true));
            lastFetchedEpoch = epochAt(position);
        }
    }

    /// Returns what [#lastFetchedEpoch] was when the position last reached `offset`, or [#NO_EPOCH]
    /// if the offset is beyond the position or before the remembered ones.
    public int epochAt(long offset) {
        var entry = offset > position ? null : epochs.floorEntry(offset);
        return entry == null ? NO_EPOCH : entry.getValue();
    }

    /// Like [#epochAt], for an offset that may stem from before the last divergence. If a lost
    /// record preceded that offset, the result is the lost epoch, so that a consumer that resumes
    /// there repeats the new records instead of skipping them.
    public int earliestEpochAt(long offset) {
        boolean isLost = offset > lastLost.fromOffset && offset <= lastLost.toOffset;
        return isLost ? lastLost.leaderEpoch : epochAt(offset);
    }

    private void setEpochFrom(long offset, int epoch) {
        lastFetchedEpoch = epoch;
        epochs.put(offset, epoch);
        if (epochs.size() > MAX_EPOCHS) {
            epochs.remove(epochs.firstKey());
        }
    }

    /// Moves back to the start offset of a subscription if that is below the position, which means
    /// that the leader's log diverged there. Call it before [#onResponse].
    ///
    /// @return whether the position has changed
    public boolean rewindIfDiverged(long startOffset) {
        if (lastFetchedEpoch < 0 || startOffset >= position) {
            return false;
        }
        lastLost = new LostRange(startOffset, position, lastFetchedEpoch);
        epochs.tailMap(startOffset, true).clear();
        setEpochFrom(startOffset, lastFetchedEpoch);
        position = startOffset;
        highWatermark = UNKNOWN;
        lastStableOffset = UNKNOWN;
        return true;
    }

    /// Applies the metadata of a fetch response.
    ///
    /// @param startOffset the resolved start offset, present in the first response of a
    ///   subscription
    public void onResponse(long newHighWatermark, int newLeaderEpoch, OptionalLong startOffset) {
        highWatermark = Math.max(highWatermark, newHighWatermark);
        leaderEpoch = Math.max(leaderEpoch, newLeaderEpoch);
        if (position == UNKNOWN && startOffset.isPresent()) {
            position = startOffset.getAsLong();
        }
    }

    /// Classifies a received batch. For a batch that is to be delivered, the position does not
    /// advance until [#advanceTo] is called.
    ///
    /// @throws IllegalStateException if the start offset is unknown; a node sends it before any
    ///   batch
    public BatchAction onBatch(RecordBatch batch) {
        if (position == UNKNOWN) {
            throw new IllegalStateException(
                    "received a batch before the start offset was resolved");
        }
        if (batch.nextOffset() <= position) {
            return BatchAction.SKIP;
        }
        if (batch.computeCrc() != batch.crc()) {
            return BatchAction.CORRUPT;
        }
        return batch.isControl() ? BatchAction.DELIVER_OFFSETS : BatchAction.DELIVER;
    }

    /// Advances the position past records whose leader epoch is unknown, such as corrupt ones.
    public void advanceTo(long nextOffset) {
        advanceTo(nextOffset, NO_EPOCH);
    }

    /// Advances the position after all records below `nextOffset` were delivered or skipped.
    ///
    /// @param batchEpoch the leader epoch of the batch that contains the last of these offsets
    public void advanceTo(long nextOffset, int batchEpoch) {
        if (nextOffset > position) {
            if (batchEpoch != lastFetchedEpoch) {
                setEpochFrom(position + 1, batchEpoch);
            }
            position = nextOffset;
        }
    }
}
