// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Limits the calls with which share groups wait for records. A connection between two nodes
/// carries a limited number of calls, and idle groups must not use them up. A caller that is
/// refused asks periodically instead of waiting. Thread-safe.
public final class WaitingCallLimiter {

    private static final long CALL_BYTES = 1_024;

    private final MemoryBudget memory;

    @GuardedBy("this")
    private final FairShare calls;

    /// @param maxCalls the limit for all owners together; at least 1
    /// @param memory is charged for each waiting call
    public WaitingCallLimiter(int maxCalls, MemoryBudget memory) {
        this.calls = new FairShare(maxCalls);
        this.memory = memory;
    }

    /// Starts a call and counts it until it is done. Returns empty if the owner has too many.
    <T> Optional<CompletableFuture<T>> tryStart(
            ResourceOwner owner, Supplier<CompletableFuture<T>> call) {
        if (!tryAcquire(owner)) {
            return Optional.empty();
        }
        CompletableFuture<T> started;
        try {
            started = call.get();
        } catch (RuntimeException e) {
            started = CompletableFuture.failedFuture(e);
        }
        var _ = started.whenComplete((_, _) -> release(owner));
        return Optional.of(started);
    }

    private synchronized boolean tryAcquire(ResourceOwner owner) {
        if (!calls.admits(owner, 1) || !memory.forOwner(owner).tryAcquireWithinShare(CALL_BYTES)) {
            return false;
        }
        calls.add(owner, 1);
        return true;
    }

    private void release(ResourceOwner owner) {
        synchronized (this) {
            calls.add(owner, -1);
        }
        memory.forOwner(owner).release(CALL_BYTES);
    }
}
