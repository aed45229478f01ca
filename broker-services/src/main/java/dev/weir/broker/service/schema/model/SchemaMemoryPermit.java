// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.schema.WorkBudget;

import java.util.concurrent.Semaphore;

/// Limits how many large operations on schemas or records run at once in this process.
///
/// Parsing a schema or converting a record can take tens of megabytes, and several thread pools do
/// it. An operation whose [WorkBudget] shows that it may hold more than 2 MB therefore blocks until
/// it has a permit, of which there is one for every 512 MiB of heap. Smaller operations never wait.
///
/// An instance belongs to one operation, which must not start another one after it has spent steps.
/// Not thread-safe. An event loop may use it only with a budget below [#LARGE_STEPS].
public final class SchemaMemoryPermit implements AutoCloseable {
    static final long LARGE_STEPS = 250_000;

    private static final Semaphore PROCESS_PERMITS = new Semaphore(HeapScale.of(1), true);

    private final Semaphore permits;
    private boolean isHeld;

    public SchemaMemoryPermit() {
        this(PROCESS_PERMITS);
    }

    SchemaMemoryPermit(Semaphore permits) {
        this.permits = permits;
    }

    /// Makes a budget acquire the permit when the operation becomes large, and returns that budget.
    public WorkBudget attach(WorkBudget budget) {
        budget.setThreshold(LARGE_STEPS, this::acquire);
        return budget;
    }

    private void acquire() {
        if (!isHeld) {
            permits.acquireUninterruptibly();
            isHeld = true;
        }
    }

    @Override
    public void close() {
        if (isHeld) {
            isHeld = false;
            permits.release();
        }
    }
}
