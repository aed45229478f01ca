// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.MemoryBudget;

import java.util.concurrent.atomic.AtomicLong;

/// The share of a budget that one request holds: first its bytes, then also the objects made from
/// them. A produce request releases its bytes once they are in the log, and its objects once the
/// replicas have acknowledged them.
///
/// **Threading:** thread-safe. Releasing twice has no effect.
final class RequestMemory {

    private final MemoryBudget budget;
    private final AtomicLong frameBytes;
    private final AtomicLong objectBytes = new AtomicLong();

    /// @param frameBytes already acquired from the budget
    RequestMemory(MemoryBudget budget, long frameBytes) {
        this.budget = budget;
        this.frameBytes = new AtomicLong(frameBytes);
    }

    /// Counts the parsed request. Must be called before [#releaseAll].
    void addObjects(long bytes) {
        budget.charge(bytes);
        objectBytes.addAndGet(bytes);
    }

    /// Counts the request a second time, for a queued task that may outlive the connection.
    RequestMemory copy() {
        long bytes = frameBytes.get() + objectBytes.get();
        budget.charge(bytes);
        return new RequestMemory(budget, bytes);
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
