// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.disk.Disk;
import dev.weir.log.disk.WritePriority;
import dev.weir.mailbox.OutputCork;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;

import java.util.ArrayList;
import java.util.List;

/// Runs the periodic work for the recently used partitions of a data directory
/// ([ActivePartitions]): timer ticks, retention and compaction.
///
/// One thread calls [#tick]. The checkpoint thread calls the other methods, except where noted.
final class PartitionMaintenance {
    private final PartitionTable partitions;
    private final ActivePartitions active;
    private final Disk disk;
    private final PartitionContext context;
    private final TickPacer tickPacer = new TickPacer();

    PartitionMaintenance(PartitionTable partitions, Disk disk, PartitionContext context) {
        this.partitions = partitions;
        this.active = partitions.activity();
        this.disk = disk;
        this.context = context;
    }

    /// Queues a tick for each partition that needs one.
    void tick() {
        if (!tickPacer.isDue(context.clocks().monotonicMs())) {
            return;
        }
        var due = active.wantingTicks();
        if (!due.isEmpty()) {
            tickPacer.onQueued();
            // One task serves all partitions, so that their messages share frames.
            context.threads().workers().execute(() -> runTicks(due));
        }
    }

    private void runTicks(List<LocalPartition> due) {
        long startMs = context.clocks().monotonicMs();
        tickPacer.onStarted(startMs);
        OutputCork.forEach(due, LocalPartition::tickInline);
        tickPacer.onFinished(due.size(), startMs, context.clocks().monotonicMs());
    }

    /// Starts the retention and compaction that are due, and evicts idle producers if memory is
    /// short.
    void clean() {
        long wallMs = wallMs();
        active.activateDue(wallMs);
        active.list().forEach(LocalPartition::cleanIfDue);
        context.ports()
                .producerBudget()
                .ifPresent(
                        budget -> {
                            budget.evictIdle(wallMs);
                            budget.evictExcess(wallMs);
                        });
    }

    /// See [LocalPartition#checkCompaction].
    void checkCompaction() {
        active.activateDue(wallMs());
        if (disk.headroomBytes(WritePriority.COPY) < 0) {
            partitions.openPartitions().stream()
                    .filter(partition -> partition.log().isDiskReserveLow())
                    .forEach(active::activate);
        }
        active.list().forEach(LocalPartition::checkCompaction);
    }

    /// See [DataDirectories#dueCompactions]. Thread-safe.
    List<CompactionStatus> dueCompactions() {
        var due = new ArrayList<CompactionStatus>();
        for (var partition : active.list()) {
            long bytes = partition.compactionBacklog().bytes();
            var blocking = partition.log().blockingBatchOffset();
            if (bytes > 0 || blocking.isPresent()) {
                due.add(
                        new CompactionStatus(
                                partition.id(), bytes, partition.isCompactionBehind(), blocking));
            }
        }
        return due;
    }

    /// See [LocalPartition#refreshFollowerHeadroom].
    void refreshFollowerHeadroom() {
        active.list().forEach(LocalPartition::refreshFollowerHeadroom);
    }

    /// See [ActivePartitions#onCheckpoint].
    void onCheckpoint(boolean isComplete) {
        active.onCheckpoint(isComplete, wallMs());
    }

    private long wallMs() {
        return context.clocks().wallMs();
    }
}
