// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.util.concurrent.atomic.AtomicLong;

/// Space that one directory may have allocated ahead of all its logs' heads.
///
/// **Threading:** any thread.
public final class PreallocationBudget {

    private final long maxBytes;
    private final AtomicLong used = new AtomicLong();

    /// @param maxBytes in bytes
    public PreallocationBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /// Takes bytes, or none.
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

    /// Bytes allocated and not yet written.
    public long usedBytes() {
        return used.get();
    }
}
