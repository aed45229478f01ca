// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// The production [CoordinatorEnvironment]. It runs the tasks of a group or transaction coordinator
/// on one dedicated thread, which starts with the first task.
///
/// Tasks for client requests wait in a [FairTaskQueue], and are passed to the thread one at a time.
/// One client's backlog therefore does not hold up other clients, or internal tasks such as timers
/// and the handling of committed writes. The queue needs no size limit, because each client stream
/// or call already limits its outstanding work.
public final class NodeCoordinatorEnvironment implements CoordinatorEnvironment, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeCoordinatorEnvironment.class);

    private final MetadataSource metadata;
    private final PartitionRegistry partitions;
    private final BooleanSupplier mayExpire;
    private final ScheduledThreadPoolExecutor executor;

    @GuardedBy("this")
    private final FairTaskQueue clientTasks = new FairTaskQueue();

    /// @param threads creates the thread
    /// @param mayExpire whether this node's wall clock is reliable enough to expire stored state
    public NodeCoordinatorEnvironment(
            ThreadFactory threads,
            MetadataSource metadata,
            PartitionRegistry partitions,
            BooleanSupplier mayExpire) {
        this.metadata = metadata;
        this.partitions = partitions;
        this.mayExpire = mayExpire;
        executor =
                new ScheduledThreadPoolExecutor(1, threads, new ThreadPoolExecutor.DiscardPolicy());
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    @Override
    public void schedule(long delayMs, Runnable task) {
        var _ = executor.schedule(() -> run(task), delayMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public synchronized void execute(ResourceOwner owner, Runnable task) {
        if (executor.isShutdown()) {
            return;
        }
        if (clientTasks.isEmpty()) {
            execute(this::runClientTask);
        }
        clientTasks.add(owner, task);
    }

    /// Runs the next task of a client, and returns whether there was one.
    private boolean runClientTask() {
        Runnable task;
        synchronized (this) {
            task = clientTasks.poll();
            if (!clientTasks.isEmpty()) {
                execute(this::runClientTask);
            }
        }
        if (task != null) {
            run(task);
        }
        return task != null;
    }

    private void runAllClientTasks() {
        boolean hasRun;
        do {
            hasRun = runClientTask();
        } while (hasRun);
    }

    private static void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.error("Unexpected error in a coordinator", e);
        }
    }

    @Override
    public CoordinatorTimestamp now() {
        return new CoordinatorTimestamp(
                // Exclude process pauses: heartbeats cannot be received during them.
                PauseDetector.instance().runningMs(),
                System.currentTimeMillis(),
                mayExpire.getAsBoolean());
    }

    @Override
    public ClusterImage image() {
        return metadata.image();
    }

    @Override
    public Optional<Partition> replica(TopicIdPartition id) {
        return partitions.find(id);
    }

    /// Returns the number of tasks and timers that have not run yet, without those of clients.
    public int queuedTasks() {
        return executor.getQueue().size();
    }

    /// Stops the thread after the tasks that are already due. Later tasks are discarded.
    @Override
    public synchronized void close() {
        execute(this::runAllClientTasks);
        executor.shutdown();
    }
}
