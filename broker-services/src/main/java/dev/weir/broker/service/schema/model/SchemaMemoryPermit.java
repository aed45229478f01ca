// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.schema.WorkBudget;

import java.util.concurrent.Semaphore;
import java.util.function.LongPredicate;

/// Limits how many large operations on schemas or records run at once in this process.
///
/// Parsing a schema or converting a record can take tens of megabytes, and several thread pools do
/// it. An operation whose [WorkBudget] shows that it may hold more than 2 MB therefore blocks until
/// it has a permit, of which there is one for every 512 MiB of heap. Smaller operations never wait.
///
/// No part of the heap is reserved for these operations, so they may use only what the node's other
/// work leaves free. A large operation checks that each time before it grows, and otherwise fails
/// with the retriable `SCHEMA_REGISTRY_UNAVAILABLE`.
///
/// An instance belongs to one operation, which must not start another one after it has spent steps.
/// Not thread-safe. An event loop may use it only with a budget below [#LARGE_STEPS].
public final class SchemaMemoryPermit implements AutoCloseable {
    static final long LARGE_STEPS = 250_000;

    private static final int BYTES_PER_STEP = 8;

    /// The most heap that the work of one budget holds. The budget of a large record has more
    /// steps, but its JSON tree has a separate limit.
    private static final long MAX_BUDGET_BYTES =
            Math.min(
                    BYTES_PER_STEP * WorkBudget.SCHEMA_STEPS, Runtime.getRuntime().maxMemory() / 4);

    private static final int PERMIT_COUNT = HeapScale.of(1);
    private static final Semaphore PROCESS_PERMITS = new Semaphore(PERMIT_COUNT, true);

    private final Semaphore permits;
    private final LongPredicate hasFreeBytes;
    private boolean isHeld;

    public SchemaMemoryPermit() {
        // The other holders of a permit count on the same free memory.
        this(
                PROCESS_PERMITS,
                bytes -> FreeHeap.has(bytes * (PERMIT_COUNT - PROCESS_PERMITS.availablePermits())));
    }

    SchemaMemoryPermit(Semaphore permits, LongPredicate hasFreeBytes) {
        this.permits = permits;
        this.hasFreeBytes = hasFreeBytes;
    }

    /// Makes a budget acquire the permit when the operation becomes large, and returns that budget.
    /// Spending from it then throws an [ApiException] if the heap is too full.
    public WorkBudget attach(WorkBudget budget) {
        budget.setCheckpoints(LARGE_STEPS, this::admit);
        return budget;
    }

    private void admit(long totalSteps) {
        if (!isHeld) {
            permits.acquireUninterruptibly();
            isHeld = true;
        }
        // Spent steps count too, because the work of a library is charged before it starts.
        long bytes = BYTES_PER_STEP * Math.min(totalSteps, MAX_BUDGET_BYTES / BYTES_PER_STEP);
        if (!hasFreeBytes.test(bytes)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE,
                            "the node lacks "
                                    + (bytes >> 20)
                                    + " MiB of free heap for a large schema or record;"
                                    + " retry, or increase WEIR_HEAP"));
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
