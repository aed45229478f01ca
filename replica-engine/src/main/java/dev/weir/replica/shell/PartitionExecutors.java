// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.replica.CompactionScheduler;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// Who runs what a partition cannot do where it was called. None of them is ever interrupted while
/// it may touch a file.
///
/// @param workers takes the turns that no event loop takes
/// @param readers runs reads that may wait for the disk, for consumers and for followers; bounded,
///   refuses with `RejectedExecutionException`
/// @param blockingIo runs truncations and resets, which wait until they are durable; at most one of
///   a partition at a time, never refuses
/// @param compactionScheduler compacts logs
/// @param delayed runs what is tried again after a moment; it must be short
public record PartitionExecutors(
        Executor workers,
        Executor readers,
        Executor blockingIo,
        CompactionScheduler compactionScheduler,
        Executor delayed) {

    private static final long RETRY_DELAY_MS = 500;

    /// With a timer that the whole process shares.
    public PartitionExecutors(
            Executor workers,
            Executor readers,
            Executor blockingIo,
            CompactionScheduler compactionScheduler) {
        this(
                workers,
                readers,
                blockingIo,
                compactionScheduler,
                CompletableFuture.delayedExecutor(
                        RETRY_DELAY_MS, TimeUnit.MILLISECONDS, Runnable::run));
    }
}
