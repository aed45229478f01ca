// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.service.remote.UploadLane;

import org.jspecify.annotations.Nullable;

import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;

/// Holds the job of one tiered partition while it waits for an upload thread or runs. A partition
/// has at most one job at a time.
///
/// Jobs wait in queues, the [UploadLane]s. A waiting job can join further lanes, and runs in the
/// first that reaches it. Each lane has at most one task of the slot.
///
/// Thread-safe; never blocks.
final class JobSlot {

    private final Function<UploadLane, Executor> executors;
    private final Runnable onJobEnded;

    @GuardedBy("this")
    private final Set<UploadLane> joined = EnumSet.noneOf(UploadLane.class);

    @GuardedBy("this")
    private @Nullable Runnable waiting;

    private volatile boolean isBusy;

    /// @param onJobEnded called on the job's thread, when the slot is free again
    JobSlot(Function<UploadLane, Executor> executors, Runnable onJobEnded) {
        this.executors = executors;
        this.onJobEnded = onJobEnded;
    }

    /// Returns whether a job waits or runs.
    boolean isBusy() {
        return isBusy;
    }

    /// Sets the job of a free slot. It needs a lane to run.
    synchronized void set(Runnable job) {
        waiting = job;
        isBusy = true;
    }

    /// Queues the waiting job, if any, in a lane.
    synchronized void join(UploadLane lane) {
        if (waiting != null && joined.add(lane)) {
            executors.apply(lane).execute(() -> run(lane));
        }
    }

    private synchronized @Nullable Runnable take(UploadLane lane) {
        joined.remove(lane);
        var job = waiting;
        waiting = null;
        return job;
    }

    private void run(UploadLane lane) {
        var job = take(lane);
        if (job != null) {
            try {
                job.run();
            } finally {
                isBusy = false;
                onJobEnded.run();
            }
        }
    }
}
