// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.produce.KeyWindowBudget;

/// Limits the memory for the key hashes with which a node's leaders check conditional appends.
///
/// Hashes first wait in a partition's queue with their batch, and then move to the partition's
/// *window* of recent keys. Each use has its own limit, of which a user or address gets its
/// [FairShare]. The size of a request does not cover its hashes, which can be several times larger
/// than a compressed batch.
///
/// An idle partition keeps its window until its leader epoch ends. A shortage makes other windows
/// smaller, which causes more conflicts but no wrong result.
///
/// The windows of one owner divide its share equally. One that has more, because it began when
/// there were fewer windows, returns the excess when it is next full. Thread-safe.
public final class KeyHashMemory {

    @GuardedBy("this")
    private final FairShare queuedHashes;

    @GuardedBy("this")
    private final FairShare windowHashes;

    @GuardedBy("this")
    private final OwnerLedger windowCounts = new OwnerLedger();

    /// @param windowBytes the limit for windows, at least 8. Queued batches get half as much again
    public KeyHashMemory(long windowBytes) {
        this.windowHashes = new FairShare(windowBytes / Integer.BYTES);
        this.queuedHashes = new FairShare(windowBytes / Integer.BYTES / 2);
    }

    /// Counts the hashes of a queued batch, or returns false if they exceed the owner's share.
    public synchronized boolean tryAcquireQueued(ResourceOwner owner, int hashes) {
        if (!queuedHashes.fitsOrdinaryShare(owner, hashes)) {
            return false;
        }
        queuedHashes.add(owner, hashes);
        return true;
    }

    /// Releases what [#tryAcquireQueued] has counted.
    public synchronized void releaseQueued(ResourceOwner owner, int hashes) {
        queuedHashes.add(owner, -hashes);
    }

    /// Returns the budget for windows that are charged to the owner's user or address.
    public KeyWindowBudget windowBudget(ResourceOwner owner) {
        var whole = owner.withoutClientId();
        return (held, wanted) -> resizeWindow(whole, held, wanted);
    }

    private synchronized int resizeWindow(ResourceOwner owner, int held, int wanted) {
        windowHashes.add(owner, -chargeFor(held));
        windowCounts.add(owner, Integer.signum(wanted) - Integer.signum(held));
        if (wanted == 0) {
            return 0;
        }
        long left = windowHashes.ordinaryShareLeft(owner);
        long equalPart = (windowHashes.usedBy(owner) + left) / windowCounts.heldBy(owner);
        // Rounding keeps a window from being copied whenever its share changes slightly.
        long available = Long.highestOneBit(Math.min(left, equalPart));
        int granted = Math.clamp(available, KeyWindowBudget.MIN_SIZE, wanted);
        windowHashes.add(owner, chargeFor(granted));
        return granted;
    }

    /// A window of the minimum size cannot be refused. If it were counted, an owner with many
    /// partitions could use up the shares of the others.
    private static int chargeFor(int size) {
        return size > KeyWindowBudget.MIN_SIZE ? size : 0;
    }
}
