// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.ArrivalMonitor;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.Executor;

/// Reserves memory for a Kafka request that is still arriving ([RequestFrame]), step by step as its
/// buffer grows. It also detects a request that arrives so slowly that it should not keep that
/// memory.
///
/// Not thread-safe: used only on the connection's event loop.
final class RequestFrameCharge {

    private static final long MIN_BYTES_PER_MS = 64;

    private final MemoryBudget budget;
    private final int capacityBytes;
    private final MemoryBudget.PartialRequest request;
    private final RequestMemoryTracker memory;
    private final boolean isSmall;
    private int chargedBytes;
    private MemoryBudget.@Nullable Waiter waiter;
    private boolean isCancelled;
    private boolean isMoved;

    /// Null before the first check.
    private @Nullable ArrivalMonitor arrival;

    /// @param capacityBytes the final size of the array
    /// @param isSmall whether the request may overtake those of its owner that wait
    RequestFrameCharge(MemoryBudget budget, int capacityBytes, boolean isSmall) {
        this.budget = budget;
        this.capacityBytes = capacityBytes;
        this.request = budget.partialRequest(capacityBytes);
        this.memory = new RequestMemoryTracker(budget, 0);
        this.isSmall = isSmall;
    }

    /// Returns the tracker that takes over the acquired bytes.
    RequestMemoryTracker memory() {
        return memory;
    }

    /// Returns whether the memory for an array of `arrayBytes` is held or could be acquired now.
    boolean tryGrowTo(int arrayBytes) {
        int growth = arrayBytes - chargedBytes;
        if (growth <= 0) {
            return true;
        }
        boolean fits =
                (isSmall && budget.tryAcquireAhead(growth))
                        || request.tryGrow(chargedBytes, growth);
        if (fits) {
            add(growth);
        }
        return fits;
    }

    /// Waits for the memory that [#tryGrowTo] did not get.
    ///
    /// @param onAcquired run on `eventLoop`, possibly before this method returns; not run after
    ///   [#cancel]
    void awaitGrowthTo(int arrayBytes, Executor eventLoop, Runnable onAcquired) {
        int growth = arrayBytes - chargedBytes;
        Runnable acquired =
                () -> {
                    add(growth);
                    if (isCancelled) {
                        memory.releaseAll();
                    } else {
                        onAcquired.run();
                    }
                };
        waiter = request.awaitGrowth(chargedBytes, growth, () -> eventLoop.execute(acquired));
    }

    boolean isDelayingOthers() {
        return request.isDelayingOthers();
    }

    /// Records one interval of an [ArrivalMonitor], and returns whether the request is too slow. An
    /// ordinary request that is still incomplete at its second check moves to the budget for slow
    /// requests, so that it no longer delays its owner's other clients.
    ///
    /// @param slowRequests null if the request must stay in its budget
    boolean checkArrival(int receivedBytes, @Nullable MemoryBudget slowRequests) {
        if (arrival == null) {
            arrival = new ArrivalMonitor(capacityBytes, MIN_BYTES_PER_MS);
        } else if (slowRequests != null
                && !isMoved
                && chargedBytes == capacityBytes
                && capacityBytes <= RequestFrame.MAX_ORDINARY_BYTES) {
            isMoved = memory.tryMoveTo(slowRequests);
        }
        return arrival.isTooSlow(receivedBytes, isDelayingOthers());
    }

    private void add(int bytes) {
        chargedBytes += bytes;
        memory.addFrameBytes(bytes);
    }

    /// Stops waiting, and releases the memory of the incomplete request.
    void cancel() {
        isCancelled = true;
        if (waiter != null) {
            waiter.cancel();
        }
        memory.releaseAll();
    }
}
