// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.replica.core.KeyWindowBudget;

/// Limits the memory for the key hashes that all leaders of a node keep for conditional appends.
///
/// Each partition may have an equal share. One that has more, because it began when there were
/// fewer partitions, returns the excess when its window is next full. Thread-safe.
public final class NodeKeyWindowBudget implements KeyWindowBudget {

    private final long maxHashes;

    @GuardedBy("this")
    private long usedHashes;

    @GuardedBy("this")
    private int windows;

    /// @param limitBytes is exceeded only by windows of [#MIN_SIZE]
    public NodeKeyWindowBudget(long limitBytes) {
        this.maxHashes = limitBytes / Integer.BYTES;
    }

    @Override
    public synchronized int resize(int held, int wanted) {
        usedHashes -= held;
        windows += Integer.signum(wanted) - Integer.signum(held);
        if (wanted == 0) {
            return 0;
        }
        long available = Math.clamp(maxHashes - usedHashes, 0L, maxHashes / windows);
        // Rounding keeps a window from being copied whenever its share changes slightly.
        int granted = Math.clamp(Long.highestOneBit(available), MIN_SIZE, wanted);
        usedHashes += granted;
        return granted;
    }
}
