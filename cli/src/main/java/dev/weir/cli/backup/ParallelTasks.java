// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/// Runs a task for each item of a list on a fixed number of threads, which bounds the memory that
/// the tasks use together.
final class ParallelTasks {
    private static final int THREADS = 6;
    private static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private ParallelTasks() {}

    /// Blocks until all tasks have finished. The first failure interrupts the other tasks, and is
    /// rethrown after they have ended.
    ///
    /// @param tick called on this thread every 100 ms with the number of finished tasks
    static <T> void run(List<T> items, Consumer<T> task, IntConsumer tick) {
        var executor =
                Executors.newFixedThreadPool(
                        THREADS, Thread.ofPlatform().name("weir-backup-", 1).factory());
        try {
            var completed = new ExecutorCompletionService<Boolean>(executor);
            for (var item : items) {
                var _ = completed.submit(() -> task.accept(item), true);
            }
            long nextTickNs = System.nanoTime() + TICK_NS;
            int finished = 0;
            while (finished < items.size()) {
                var future = completed.poll(nextTickNs - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (future != null) {
                    var _ = future.get();
                    finished++;
                }
                if (System.nanoTime() - nextTickNs >= 0) {
                    tick.accept(finished);
                    nextTickNs = System.nanoTime() + TICK_NS;
                }
            }
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            if (e.getCause() instanceof OutOfMemoryError) {
                throw new BackupException(
                        "the record batches do not fit into the heap: run the command again with"
                                + " WEIR_HEAP=1g",
                        e);
            }
            throw new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BackupException("the command was interrupted: run it again to resume", e);
        } finally {
            var _ = executor.shutdownNow();
            executor.close();
        }
    }
}
