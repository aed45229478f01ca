// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.broker.foundation.limits.request.FairThreadPool;
import dev.weir.common.limits.ResourceOwner;

import java.util.concurrent.Executor;

/// Provides the threads on which a node evaluates record filters and decodes records with schemas.
///
/// A filter can take seconds for one record, so it must not occupy a thread that other requests
/// need. One user can occupy up to half of the processors, and further users get one thread each.
///
/// Thread-safe.
public final class FilterThreads {

    private static final int MAX_WAITING_CALLS = 256;

    /// Depends on the heap, because each thread can hold a decompressed and parsed record.
    private static final int RESERVED_THREADS = Math.min(HeapScale.of(4), 16);

    private static final FairThreadPool POOL =
            new FairThreadPool(
                    "filter",
                    // Each thread can hold a parsed schema and a decoded record.
                    Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, HeapScale.of(4)),
                    RESERVED_THREADS);

    private FilterThreads() {}

    /// Returns an executor for a stream that waits for each of its tasks. It rejects no task.
    public static Executor forStream(ResourceOwner owner) {
        return POOL.forOwner(owner);
    }

    /// Returns an executor for a unary call, whose task stays queued if the call is cancelled. It
    /// throws `RejectedExecutionException` if the owner has too many waiting tasks.
    public static Executor forCall(ResourceOwner owner) {
        return POOL.forOwner(owner, MAX_WAITING_CALLS);
    }
}
