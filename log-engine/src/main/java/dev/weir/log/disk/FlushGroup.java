// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/// Runs several tasks that write and flush files, and replaces their individual flushes with shared
/// flushes of the whole file system.
///
/// Each task runs on a virtual thread until it needs a flush, and then waits. When all tasks are
/// waiting or have ended, one flush of the file system lets them continue. For example, 100 tasks
/// that each flush twice need only two flushes in total. As with an individual flush, a task
/// continues only after its writes are durable. The tasks take turns, so that a group uses one
/// processor.
///
/// Thread-safe.
final class FlushGroup {

    /// After this time, all other tasks continue at once although one is still running. It may be
    /// blocked by a lock that any of them holds.
    private static final long MAX_WAIT_MS = 1_000;

    private static final ScopedValue<FlushGroup> CURRENT = ScopedValue.newInstance();

    private final Disk.Volume volume;

    /// Each entry starts or resumes a task.
    private final Queue<Runnable> ready = new ConcurrentLinkedQueue<>();

    private final BlockingQueue<CompletableFuture<Optional<Throwable>>> waiting =
            new LinkedBlockingQueue<>();
    private final AtomicInteger unfinished = new AtomicInteger();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    private volatile CompletableFuture<Boolean> roundEnd = new CompletableFuture<>();

    private FlushGroup(Disk.Volume volume) {
        this.volume = volume;
    }

    /// Runs all tasks, and then rethrows the first exception of any. Blocks.
    static void run(Disk.Volume volume, List<? extends Runnable> tasks) {
        var group = new FlushGroup(volume);
        tasks.forEach(group::add);
        var isOnTime = true;
        while (group.unfinished.get() > 0) {
            isOnTime = group.runRound(isOnTime);
        }
        Optional.ofNullable(group.failure.get()).ifPresent(FlushGroup::rethrow);
    }

    /// Returns whether the calling thread is a task of a group that flushes this volume.
    static boolean isRunningOn(Disk.@Nullable Volume volume) {
        return CURRENT.isBound() && CURRENT.get().volume.equals(volume);
    }

    /// Blocks the calling task until a flush of the volume that begins after this call has
    /// succeeded, or throws that flush's exception.
    static void awaitFlush() {
        var group = CURRENT.get();
        var error = new CompletableFuture<Optional<Throwable>>();
        group.waiting.add(error);
        group.runNext();
        error.join().ifPresent(FlushGroup::rethrow);
    }

    private void add(Runnable task) {
        unfinished.incrementAndGet();
        ready.add(() -> Thread.ofVirtual().name("weir-group-flush").start(() -> runTask(task)));
    }

    private void runTask(Runnable task) {
        try {
            ScopedValue.where(CURRENT, this).run(task);
        } catch (RuntimeException | Error e) {
            failure.compareAndSet(null, e);
        } finally {
            unfinished.decrementAndGet();
            runNext();
        }
    }

    private void runNext() {
        var next = ready.poll();
        if (next == null) {
            roundEnd.complete(true);
        } else {
            next.run();
        }
    }

    /// Returns `false` if the round timed out.
    private boolean runRound(boolean takesTurns) {
        var end = new CompletableFuture<Boolean>();
        roundEnd = end;
        if (ready.isEmpty() && (!waiting.isEmpty() || unfinished.get() == 0)) {
            // A task began to wait, or ended, between two rounds.
            end.complete(true);
        }
        do {
            Optional.ofNullable(ready.poll()).ifPresent(Runnable::run);
        } while (!takesTurns && !ready.isEmpty());
        boolean isOnTime = end.completeOnTimeout(false, MAX_WAIT_MS, TimeUnit.MILLISECONDS).join();
        var served = new ArrayList<CompletableFuture<Optional<Throwable>>>();
        if (waiting.drainTo(served) > 0) {
            var error = flush();
            served.forEach(task -> ready.add(() -> task.complete(error)));
        }
        return isOnTime;
    }

    private Optional<Throwable> flush() {
        try {
            volume.flush();
            return Optional.empty();
        } catch (RuntimeException | Error e) {
            return Optional.of(e);
        }
    }

    private static void rethrow(Throwable failure) {
        if (failure instanceof Error error) {
            throw error;
        }
        throw (RuntimeException) failure;
    }
}
