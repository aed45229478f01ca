// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.broker.foundation.metrics.RequestMeters;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Applies backpressure to the gRPC stream of a transactional producer. Three limits apply: the
/// node's memory budget for produce requests, a per-stream limit, and the client's produce quota.
/// The stream reads one request, calls [#admit], and waits for [#whenReady] before it reads the
/// next.
///
/// Thread-safe. No callback runs while the lock is held.
final class SessionLimiter implements AutoCloseable {

    private final MemoryBudget budget;
    private final long limitBytes;
    private final Throttle throttle;
    private final RequestMeters meters;

    @GuardedBy("this")
    private long heldBytes;

    @GuardedBy("this")
    private @Nullable Runnable pausedRead;

    /// @param limitBytes the stream is not read while it holds at least this much memory
    SessionLimiter(MemoryBudget budget, long limitBytes, Throttle throttle, RequestMeters meters) {
        this.budget = budget;
        this.limitBytes = limitBytes;
        this.throttle = throttle;
        this.meters = meters;
    }

    /// Charges a request to the quota and the memory budget.
    ///
    /// @return completes once the memory is counted, which the caller must then [#release]. Has
    ///   `QUOTA_EXCEEDED` or `NODE_OVERLOADED` if the request is refused, and nothing is counted
    CompletableFuture<Optional<ApiError>> admit(long sizeBytes, long memoryBytes) {
        if (memoryBytes == 0) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        if (sizeBytes > 0) {
            if (throttle.isAtDebtLimit()) {
                return CompletableFuture.completedFuture(Optional.of(throttle.exceededError()));
            }
            throttle.charge(sizeBytes);
            meters.produceReceived(sizeBytes);
        }
        var result = new CompletableFuture<Optional<ApiError>>();
        Runnable onAdmitted =
                () -> {
                    synchronized (this) {
                        heldBytes += memoryBytes;
                    }
                    result.complete(Optional.empty());
                };
        switch (budget.acquire(memoryBytes, onAdmitted)) {
            case ADMITTED -> onAdmitted.run();
            case QUEUED -> meters.budgetWait();
            case REJECTED -> result.complete(Optional.of(OverloadErrors.ofMemory(budget)));
        }
        return result;
    }

    /// Counts memory without waiting, even above the limits.
    void charge(long memoryBytes) {
        budget.charge(memoryBytes);
        adopt(memoryBytes);
    }

    /// Takes over memory that has been acquired from the budget directly.
    synchronized void adopt(long memoryBytes) {
        heldBytes += memoryBytes;
    }

    /// Runs `read` as soon as the stream may take another request.
    void whenReady(Runnable read) {
        synchronized (this) {
            if (heldBytes >= limitBytes) {
                pausedRead = read;
                return;
            }
        }
        if (throttle.tryAdmit(() -> whenReady(read))) {
            read.run();
        }
    }

    /// Releases some or all of the memory of admitted requests. Also valid after [#close].
    void release(long memoryBytes) {
        if (memoryBytes == 0) {
            return;
        }
        Runnable read;
        synchronized (this) {
            heldBytes -= memoryBytes;
            read = pausedRead;
            pausedRead = null;
        }
        budget.release(memoryBytes);
        if (read != null) {
            whenReady(read);
        }
    }

    @Override
    public void close() {
        throttle.close();
    }
}
