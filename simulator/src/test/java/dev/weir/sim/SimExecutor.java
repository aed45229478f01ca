// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/// A `ScheduledExecutorService` that lets production code run in the simulator. Each scheduled task
/// becomes an event of one simulated process. Tasks stop running when that process ends; the
/// shutdown methods have no effect.
final class SimExecutor extends AbstractExecutorService implements ScheduledExecutorService {

    private final SimulationEngine engine;
    private final SimulationEngine.Process process;
    private final Executor immediate;
    private final List<Runnable> periodicTasks = new ArrayList<>();

    /// A handle that can only cancel its task.
    private static final class Handle extends CompletableFuture<Void>
            implements ScheduledFuture<Void> {
        @Override
        public long getDelay(TimeUnit unit) {
            throw new UnsupportedOperationException();
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(
                    getDelay(TimeUnit.MILLISECONDS), other.getDelay(TimeUnit.MILLISECONDS));
        }
    }

    /// @param immediate runs the tasks that have no delay
    SimExecutor(SimulationEngine engine, SimulationEngine.Process process, Executor immediate) {
        this.engine = engine;
        this.process = process;
        this.immediate = immediate;
    }

    /// Runs each periodic task once, regardless of its period.
    void runPeriodicTasks() {
        periodicTasks.forEach(task -> engine.scheduleOn(process, 0, "timer", task));
    }

    @Override
    public void execute(Runnable task) {
        immediate.execute(task);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        var handle = new Handle();
        runLater(handle, unit.toMillis(delay), task);
        return handle;
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(
            Runnable task, long initialDelay, long delay, TimeUnit unit) {
        var handle = new Handle();
        periodicTasks.add(task);
        repeat(handle, unit.toMillis(initialDelay), unit.toMillis(delay), task);
        return handle;
    }

    private void repeat(Handle handle, long firstDelayMs, long delayMs, Runnable task) {
        runLater(
                handle,
                firstDelayMs,
                () -> {
                    task.run();
                    repeat(handle, delayMs, delayMs, task);
                });
    }

    private void runLater(Handle handle, long delayMs, Runnable task) {
        engine.scheduleOn(
                process,
                delayMs,
                "timer",
                () -> {
                    if (!handle.isCancelled()) {
                        task.run();
                    }
                });
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(
            Runnable task, long initialDelay, long period, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void shutdown() {}

    @Override
    public List<Runnable> shutdownNow() {
        return List.of();
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return true;
    }
}
