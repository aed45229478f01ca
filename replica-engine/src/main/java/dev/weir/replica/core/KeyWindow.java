// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.produce.KeyHashes;
import dev.weir.replica.core.produce.KeyWindowBudget;

import java.util.Arrays;
import java.util.OptionalLong;

/// The key hashes of a leader's most recent offsets, in a ring buffer. With them, the leader finds
/// out whether a key was written since a given offset, without reading the log.
///
/// The caller adds every batch of records, so an offset that was not added is a transaction marker.
/// Not thread-safe: owned by the replica's state machine.
final class KeyWindow {

    private final KeyWindowBudget budget;
    private int[] ring;
    private long startOffset;
    private long endOffset;

    KeyWindow(KeyWindowBudget budget, long startOffset) {
        this.budget = budget;
        this.ring = new int[budget.resize(0, KeyWindowBudget.MIN_SIZE)];
        this.startOffset = startOffset;
        this.endOffset = startOffset;
    }

    /// Returns the offset, inclusive, from which all keys are known.
    long startOffset() {
        return startOffset;
    }

    /// Adds the keys of the next batch, and drops the oldest ones if the window cannot grow.
    void add(long baseOffset, KeyHashes keys) {
        long newEnd = baseOffset + keys.count();
        if (newEnd - startOffset > ring.length) {
            resize(newEnd - startOffset);
        }
        startOffset = Math.max(startOffset, newEnd - ring.length);
        for (long offset = Math.max(endOffset, startOffset); offset < newEnd; offset++) {
            ring[slot(offset)] =
                    offset < baseOffset ? KeyHashes.NO_KEY : keys.get((int) (offset - baseOffset));
        }
        endOffset = newEnd;
    }

    private void resize(long needed) {
        int wanted = (int) Math.min(KeyWindowBudget.MAX_SIZE, 2 * Long.highestOneBit(needed - 1));
        int size = budget.resize(ring.length, wanted);
        if (size == ring.length) {
            return;
        }
        var resized = new int[size];
        startOffset = Math.max(startOffset, endOffset - size);
        for (long offset = startOffset; offset < endOffset; offset++) {
            resized[Math.floorMod(offset, size)] = ring[slot(offset)];
        }
        ring = resized;
    }

    /// Returns the highest offset in the window, from `fromOffset` on, that has one of the hashes.
    OptionalLong lastOffsetOf(KeyHashes keys, long fromOffset) {
        var sorted = keys.sorted();
        long lowest = Math.max(fromOffset, startOffset);
        for (long offset = endOffset - 1; offset >= lowest; offset--) {
            if (Arrays.binarySearch(sorted, ring[slot(offset)]) >= 0) {
                return OptionalLong.of(offset);
            }
        }
        return OptionalLong.empty();
    }

    /// Drops the keys from `offset` on, because their batches were not written.
    void truncateTo(long offset) {
        startOffset = Math.min(startOffset, offset);
        endOffset = Math.min(endOffset, offset);
    }

    /// Returns the memory to the budget. The window must not be used afterwards.
    void release() {
        var _ = budget.resize(ring.length, 0);
    }

    private int slot(long offset) {
        return Math.floorMod(offset, ring.length);
    }
}
