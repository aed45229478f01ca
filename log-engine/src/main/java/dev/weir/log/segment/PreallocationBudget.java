// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.util.concurrent.atomic.AtomicLong;

/// Limits the total disk space that is preallocated for the active segments of one data directory.
///
/// Thread-safe.
public final class PreallocationBudget {

    private final long maxBytes;
    private final AtomicLong used = new AtomicLong();

    public PreallocationBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /// Reserves `bytes`, or returns `false` without reserving anything if that would exceed the
    /// limit.
    boolean tryReserve(long bytes) {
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
