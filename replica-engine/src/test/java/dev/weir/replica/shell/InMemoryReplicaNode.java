// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.JournalConfig;
import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.Clocks;
import dev.weir.replica.CompactionScheduler;
import dev.weir.replica.FlushScheduler;
import dev.weir.replica.JournalQueue;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// One node of an [InMemoryReplicaCluster]: a real partition and log on a simulated disk. Its tasks
/// are queued until the cluster runs them.
public final class InMemoryReplicaNode {

    static final LogConfig LOG_CONFIG = new LogConfig(1 << 20, 1_000_000_000L, 4 << 10);

    public final int id;
    final UUID directoryId;
    public final SimulatedDisk disk;
    final LogDirectory directory;
    final UUID incarnation;
    public final PartitionLog log;
    public final LocalPartition partition;
    final ArrayDeque<Runnable> workers = new ArrayDeque<>();
    final ArrayDeque<Runnable> flushes = new ArrayDeque<>();
    final ArrayDeque<Runnable> syncs = new ArrayDeque<>();
    final ArrayDeque<Runnable> readers = new ArrayDeque<>();
    public final List<LogException> failures = new ArrayList<>();
    public final Map<String, ProduceOutcome> outcomes = new LinkedHashMap<>();

    /// While set, flushes do not run.
    public boolean flushesHeld;

    /// While set, truncations and resets do not run.
    boolean syncsHeld;

    /// While set, blocking disk reads do not run.
    boolean readersHeld;

    final FlushScheduler flushScheduler;

    private static long nonces;

    InMemoryReplicaNode(
            int id,
            int incarnationNumber,
            SimulatedDisk disk,
            Clocks clocks,
            PartitionDependencies ports,
            int maxBatchBytes,
            JournalConfig journal) {
        this.id = id;
        this.disk = disk;
        this.directoryId = new UUID(5, id);
        this.incarnation = new UUID(id, incarnationNumber);
        if (!disk.exists(PartitionFixture.DIRECTORY)) {
            disk.createDirectories(PartitionFixture.DIRECTORY);
            disk.syncDirectory(Path.of("/"));
            new LogDirectoryIdentity(new UUID(3, 4), id, directoryId)
                    .writeTo(disk, PartitionFixture.DIRECTORY);
        }
        directory =
                LogDirectory.open(
                        disk,
                        PartitionFixture.DIRECTORY,
                        PartitionFixture.SMALL.withMaxOffsetMapBytes(44 << 10).withJournal(journal),
                        Runnable::run,
                        () -> ++nonces);
        flushScheduler =
                new FlushScheduler(
                        flushes::add,
                        1,
                        new JournalQueue(
                                flushes::add, directory::journalFlush, JournalQueue.Timer.NONE));
        log = PartitionLog.open(directory, PartitionFixture.ID, LOG_CONFIG, TestBatches.WALL_MS);
        var context =
                new PartitionContext(
                        new ReplicaIdentity(id, incarnation, directoryId),
                        new PartitionExecutors(
                                workers::add,
                                Runnable::run,
                                readers::add,
                                syncs::add,
                                new CompactionScheduler(syncs::add),
                                PartitionExecutors.SHARED_TIMER),
                        flushScheduler,
                        ports,
                        failures::add,
                        () -> {},
                        clocks,
                        ReplicaLimits.DEFAULT,
                        PartitionContext.MAILBOX_CAPACITY,
                        maxBatchBytes);
        partition = new LocalPartition(log, 0, context);
    }

    AssignedReplica assigned() {
        return new AssignedReplica(id, incarnation, directoryId, true);
    }

    /// Runs one queued task, and returns whether there was one to run.
    boolean runOne() {
        return runOne(workers, false)
                || runOne(syncs, syncsHeld)
                || runOne(readers, readersHeld)
                || runOne(flushes, flushesHeld);
    }

    private static boolean runOne(ArrayDeque<Runnable> queue, boolean held) {
        if (held || queue.isEmpty()) {
            return false;
        }
        queue.remove().run();
        return true;
    }

    public void produce(String name, ByteBuffer batch, Acks acks) {
        partition.produce(TestBatches.command(batch, acks), outcome -> outcomes.put(name, outcome));
    }

    /// Returns the values of all records in the log, including uncommitted ones.
    public List<String> records() {
        var values = new ArrayList<String>();
        var next = log.logStartOffset();
        while (next < log.logEndOffset()) {
            var read = (ReadResult.Batches) log.read(next, 1 << 20, log.logEndOffset(), true);
            values.addAll(TestBatches.values(read.slice().buffer()));
            next = read.slice().nextOffset();
            read.slice().release();
        }
        return values;
    }

    /// Returns the values of all quarantined records.
    List<String> quarantined() {
        var values = new ArrayList<String>();
        for (var entry : directory.quarantine().list()) {
            for (var next = Optional.of(QuarantineReader.Cursor.START); next.isPresent(); ) {
                var page = directory.reader(entry).read(next.get());
                values.addAll(TestBatches.values(page.batches()));
                next = page.next();
            }
        }
        return values;
    }
}
