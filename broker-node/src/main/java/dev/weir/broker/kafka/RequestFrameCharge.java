// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.MemoryBudget;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.Executor;

/// Acquires the memory of one [RequestFrame] in steps, as its array grows.
///
/// Not thread-safe: used only on the connection's event loop.
final class RequestFrameCharge {

    private final MemoryBudget budget;
    private final MemoryBudget.PartialRequest request;
    private final RequestMemoryTracker memory;
    private final boolean isSmall;
    private int chargedBytes;
    private MemoryBudget.@Nullable Waiter waiter;
    private boolean isCancelled;

    /// @param capacityBytes the final size of the array
    /// @param isSmall whether the request may overtake those of its owner that wait
    RequestFrameCharge(MemoryBudget budget, int capacityBytes, boolean isSmall) {
        this.budget = budget;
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
