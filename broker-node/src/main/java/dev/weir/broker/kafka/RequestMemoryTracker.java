// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;

import java.util.concurrent.atomic.AtomicLong;

/// Tracks the memory that one Kafka request holds in a budget: first its raw bytes, then also its
/// parsed objects. A produce request releases its bytes once they are in the log, and its objects
/// once the replicas have acknowledged the write.
///
/// Thread-safe. Releasing twice has no effect.
final class RequestMemoryTracker {

    /// Parsed requests up to this size, or up to four times their wire size, are never rejected.
    private static final int ALWAYS_ADMITTED_BYTES = 16 << 10;

    private static final int ALWAYS_ADMITTED_FACTOR = 4;

    /// The multiple of the budget's limit that parsed requests may fill; the largest one takes two.
    private static final int OVERDRAFT_FACTOR = 3;

    private static final int SPARE_DIVISOR = 16;

    private volatile MemoryBudget budget;
    private final AtomicLong frameBytes;
    private final AtomicLong objectBytes = new AtomicLong();

    /// Takes ownership of `frameBytes`, which must already have been acquired from `budget`.
    RequestMemoryTracker(MemoryBudget budget, long frameBytes) {
        this.budget = budget;
        this.frameBytes = new AtomicLong(frameBytes);
    }

    /// Takes ownership of further bytes of the frame, which must already have been acquired.
    void addFrameBytes(long bytes) {
        frameBytes.addAndGet(bytes);
    }

    /// Charges the frame to another budget from now on, if it fits there with some space to spare
    /// for the owner's connections. Must be called before any other thread uses this tracker.
    boolean tryMoveTo(MemoryBudget other) {
        long bytes = frameBytes.get();
        if (!other.hasSpace(bytes + other.limitBytes() / SPARE_DIVISOR)
                || !other.tryAcquireWithinShare(bytes)) {
            return false;
        }
        var previous = budget;
        budget = other;
        previous.release(bytes);
        return true;
    }

    /// Counts the parsed request. Must be called before [#releaseAll].
    ///
    /// @return false if the request must be dropped. Requests are admitted by their bytes, so
    ///   several that each take far more once parsed can have been admitted together
    boolean tryAddObjects(long bytes) {
        boolean fits = budget.tryOverdraw(bytes, OVERDRAFT_FACTOR);
        if (!fits) {
            budget.charge(bytes);
        }
        long ownBytes = objectBytes.addAndGet(bytes) + frameBytes.get();
        // A request that is almost alone is admitted whatever its size.
        return fits
                || bytes
                        <= Math.max(
                                ALWAYS_ADMITTED_BYTES, ALWAYS_ADMITTED_FACTOR * frameBytes.get())
                || budget.usedBytes() <= ownBytes + budget.limitBytes();
    }

    /// Counts the request a second time, for a queued task that may outlive the connection.
    RequestMemoryTracker copy() {
        long bytes = frameBytes.get() + objectBytes.get();
        budget.charge(bytes);
        return new RequestMemoryTracker(budget, bytes);
    }

    void releaseFrame() {
        release(frameBytes.getAndSet(0));
    }

    void releaseAll() {
        release(frameBytes.getAndSet(0) + objectBytes.getAndSet(0));
    }

    private void release(long bytes) {
        if (bytes > 0) {
            budget.release(bytes);
        }
    }
}
