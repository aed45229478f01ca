// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/// Limits the total disk space that is preallocated for the active segments of one data directory.
///
/// Thread-safe.
public final class PreallocationBudget {

    private final long maxBytes;
    private final BooleanSupplier hasFreeSpace;
    private final AtomicLong used = new AtomicLong();

    /// @param hasFreeSpace returns whether the disk has space to spare; must not block
    public PreallocationBudget(long maxBytes, BooleanSupplier hasFreeSpace) {
        this.maxBytes = maxBytes;
        this.hasFreeSpace = hasFreeSpace;
    }

    /// Reserves `bytes`, or returns `false` without reserving anything if that would exceed the
    /// limit, or the disk has no space to spare.
    boolean tryReserve(long bytes) {
        if (!hasFreeSpace.getAsBoolean()) {
            return false;
        }
        if (used.addAndGet(bytes) > maxBytes) {
            used.addAndGet(-bytes);
            return false;
        }
        return true;
    }

    void free(long bytes) {
        used.addAndGet(-bytes);
    }

    /// Returns the number of bytes that are preallocated and not yet written.
    public long usedBytes() {
        return used.get();
    }
}
