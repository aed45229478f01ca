// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import dev.weir.broker.foundation.limits.connection.UnauthenticatedMemory;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

/// Charges a user for the heap that one HTTP/2 request takes: its headers, and the part of its body
/// that the application has not read yet.
///
/// Until the request's own login has succeeded, [UnauthenticatedMemory] is charged instead.
///
/// Not thread-safe: its state is confined to the connection's event loop.
final class StreamMemory {

    private final UnauthenticatedMemory.Charge beforeLogin;
    private final MemoryBudget budget;
    private final long baseBytes;
    private @Nullable MemoryBudget share;
    private long chargedBytes;

    /// @param baseBytes the charge without a body; negative if the start of the body is free
    StreamMemory(UnauthenticatedMemory.Charge beforeLogin, MemoryBudget budget, long baseBytes) {
        this.beforeLogin = beforeLogin;
        this.budget = budget;
        this.baseBytes = baseBytes;
    }

    /// Releases the charge, so that the next update charges `owner`.
    void setOwner(ResourceOwner owner) {
        release();
        share = budget.forOwner(owner);
    }

    /// Sets the size of the unread body. Returns false if the charge has to grow and does not fit.
    boolean tryUpdate(long bodyBytes) {

        return trySet(Math.max(0, baseBytes + bodyBytes));
    }

    void release() {
        var _ = trySet(0);
    }

    private boolean trySet(long bytes) {
        if (share == null) {
            return beforeLogin.trySet(bytes);
        }
        long growthBytes = bytes - chargedBytes;
        if (growthBytes > 0 && !share.tryAcquireWithinShare(growthBytes)) {
            return false;
        }
        chargedBytes = bytes;
        if (growthBytes < 0) {
            share.release(-growthBytes);
        }
        return true;
    }
}
