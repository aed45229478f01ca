// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.record.RecordBatch;

import java.util.OptionalLong;

/// Decides which expired tombstones one compaction pass may remove.
///
/// A tombstone must stay until all earlier records with its key are gone, or else the deleted value
/// would reappear. Usually a previous pass has removed those records. However, removing a record
/// from a compressed batch requires compressing the batch again, and compaction keeps the record if
/// the result would be too large.
///
/// Each pass therefore tries again to remove such leftover records. It adds the expired tombstones
/// to its [OffsetMap] (the latest offset of each key), which marks earlier records with those keys
/// as obsolete. If an obsolete record still cannot be removed from a batch, the pass keeps all
/// tombstones in that batch and in later batches.
///
/// Not thread-safe.
final class TombstonePurge {

    private final long initialPurgeOffset;
    private final long startOffset;
    private final long expiredEndOffset;

    /// Tombstones below this offset have expired, and follow no record that had to be kept.
    private long horizon;

    /// The offset of the first expired tombstone that did not fit into the map.
    private long mappedEndOffset = Long.MAX_VALUE;

    private long purgeOffset;
    private long lastExpiredOffset = -1;

    /// @param initialPurgeOffset the log's purge offset before the pass
    /// @param startOffset an offset below which the log has no tombstone
    /// @param horizon the offset below which tombstones have expired
    TombstonePurge(long initialPurgeOffset, long startOffset, long horizon) {
        this.initialPurgeOffset = initialPurgeOffset;
        this.startOffset = startOffset;
        this.expiredEndOffset = horizon;
        this.horizon = horizon;
    }

    /// Returns whether the pass may remove a tombstone in `[fromOffset, toOffset)`.
    boolean overlaps(long fromOffset, long toOffset) {
        return Math.max(fromOffset, startOffset) < Math.min(toOffset, endOffset());
    }

    /// Returns the offset below which the log has no tombstone once the pass is complete.
    long endOffset() {
        return initialPurgeOffset < horizon
                ? Math.max(startOffset, Math.min(horizon, mappedEndOffset))
                : startOffset;
    }

    /// Adds the expired tombstones of a batch to the map. Those that do not fit stay in the log.
    ///
    /// @throws dev.weir.record.RecordFormatException if a record cannot be read
    void addTo(OffsetMap map, RecordBatch batch) {
        if (overlaps(batch.baseOffset(), batch.nextOffset())) {
            long endOffset = map.putTombstones(batch, horizon);
            if (endOffset < batch.nextOffset()) {
                mappedEndOffset = endOffset;
            }
        }
    }

    /// Keeps all tombstones from a batch on, because it may still have a record that they delete.
    void stopAt(RecordBatch batch) {
        horizon = Math.min(horizon, batch.baseOffset());
    }

    /// Returns the base offset of the first batch that [#stopAt] received, if an expired tombstone
    /// stays because of it.
    OptionalLong blockingOffset() {
        return lastExpiredOffset >= horizon ? OptionalLong.of(horizon) : OptionalLong.empty();
    }

    /// Returns the offset of the first tombstone that stays only because the map was full. It lies
    /// above the start offset, so a series of passes that continue from it ends.
    OptionalLong remainderOffset() {
        return startOffset < mappedEndOffset && mappedEndOffset < horizon
                ? OptionalLong.of(mappedEndOffset)
                : OptionalLong.empty();
    }

    /// Returns whether a tombstone may be removed, and if so raises [#purgeOffset] above it.
    boolean tryPurge(long offset) {
        if (offset < expiredEndOffset) {
            lastExpiredOffset = Math.max(lastExpiredOffset, offset);
        }
        if (!overlaps(offset, offset + 1)) {
            return false;
        }
        // A purge offset that compaction did not set can have tombstones below it. Their removal
        // must raise it too, because a copy with the same purge offset would continue without them.
        purgeOffset = Math.max(purgeOffset, Math.max(offset, initialPurgeOffset) + 1);
        return true;
    }

    /// Returns the purge offset after the tombstones that the pass has removed, or 0.
    long purgeOffset() {
        return purgeOffset;
    }
}
