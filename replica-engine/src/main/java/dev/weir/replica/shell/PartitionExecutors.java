// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.replica.CompactionScheduler;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// The executors on which partitions run work that cannot run on the calling thread. Their threads
/// must never be interrupted while they may access a file.
///
/// @param workers drains the mailboxes that no event loop drains inline
/// @param firstAppends runs the turns that append to a log without an active segment
/// @param readers runs reads that may block on the disk, for consumers and followers; bounded, and
///   throws `RejectedExecutionException` when full
/// @param blockingIo runs truncations and resets, which block until they are durable; gets at most
///   one per partition at a time and must never reject a task
/// @param compactionScheduler runs log compaction
/// @param delayed runs retries after a short delay; the tasks must be brief
public record PartitionExecutors(
        Executor workers,
        Executor firstAppends,
        Executor readers,
        Executor blockingIo,
        CompactionScheduler compactionScheduler,
        Executor delayed) {

    private static final long RETRY_DELAY_MS = 500;

    /// Delays retries with the JVM's shared timer.
    public static final Executor SHARED_TIMER =
            CompletableFuture.delayedExecutor(RETRY_DELAY_MS, TimeUnit.MILLISECONDS, Runnable::run);
}
