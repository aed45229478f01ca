// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.PartitionLog;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.error.LogException;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.Clocks;
import dev.weir.replica.CompactionScheduler;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.FlushScheduler;
import dev.weir.replica.KeyHashMemory;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.RemoteReader;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.time.Clock;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.Executor;

/// A real partition and log on a simulated disk, run entirely on the test's thread. Worker tasks
/// and flushes are queued until the test runs them. Blocking reads run immediately by default.
public final class PartitionFixture {

    static final Path DIRECTORY = Path.of("/data");
    static final UUID INCARNATION = new UUID(7, 8);
    static final TopicIdPartition ID = new TopicIdPartition(new UUID(1, 2), 0);
    static final LogDirectoryConfig SMALL =
            new LogDirectoryConfig(1 << 20, 100, 1 << 20, 100, 4 << 10, 64 << 10);

    public final SimulatedDisk disk;
    final LogDirectory directory;
    public final LocalPartition partition;
    final ArrayDeque<Runnable> workers = new ArrayDeque<>();
    public final ArrayDeque<Runnable> flushes = new ArrayDeque<>();
    final ArrayDeque<Runnable> retries = new ArrayDeque<>();
    final List<LogException> failures = new ArrayList<>();
    final Map<String, ProduceOutcome> outcomes = new LinkedHashMap<>();
    final List<String> released = new ArrayList<>();
    Executor firstAppends = Runnable::run;
    Executor readers = Runnable::run;
    RemoteReader remote = RemoteReader.NONE;
    boolean isStartOffsetKnown = true;
    boolean isHeldByRecovery;
    long nowNs;
    long wallMs = TestBatches.WALL_MS;
    boolean isClockReliable = true;

    public PartitionFixture(SimulatedDisk disk) {
        this.disk = disk;
        if (!disk.exists(DIRECTORY)) {
            disk.createDirectories(DIRECTORY);
            disk.syncDirectory(Path.of("/"));
            new LogDirectoryIdentity(new UUID(3, 4), 1, new UUID(5, 6)).writeTo(disk, DIRECTORY);
        }
        directory =
                LogDirectory.open(disk, DIRECTORY, SMALL, Runnable::run, new NonceSequence()::next);
        var none = PartitionDependencies.NONE;
        var context =
                new PartitionContext(
                        new ReplicaIdentity(1, INCARNATION, new UUID(5, 6)),
                        new PartitionExecutors(
                                workers::add,
                                task -> firstAppends.execute(task),
                                task -> readers.execute(task),
                                Runnable::run,
                                new CompactionScheduler(Runnable::run),
                                retries::add),
                        new FlushScheduler(flushes::add, 1),
                        new PartitionDependencies(
                                none.links(),
                                none.controller(),
                                none.transactions(),
                                none.throttles(),
                                none.onBytesHeld(),
                                none.producerBudget(),
                                new KeyHashMemory(128 << 10),
                                new RemoteReader() {
                                    @Override
                                    public Result read(Request request) {
                                        return remote.read(request);
                                    }

                                    @Override
                                    public boolean isHeldByRecovery(TopicIdPartition id) {
                                        return isHeldByRecovery;
                                    }

                                    @Override
                                    public boolean isStartOffsetKnown(
                                            TopicIdPartition id, int leaderEpoch) {
                                        return isStartOffsetKnown;
                                    }
                                }),
                        failures::add,
                        () -> {},
                        new Clocks(Clock.of(() -> nowNs, () -> wallMs))
                                .withExpiryGuard(() -> isClockReliable),
                        ReplicaLimits.DEFAULT,
                        PartitionContext.MAILBOX_CAPACITY,
                        1 << 20);
        var log =
                PartitionLog.open(
                        directory, ID, new LogConfig(64 << 10, 1_000_000_000L, 4 << 10), wallMs);
        partition = new LocalPartition(log, 0, context);
    }

    private static final class NonceSequence {
        private static long last;

        long next() {
            return ++last;
        }
    }

    public static PartitionFixture leading() {
        return leading(new SimulatedDisk(), 1, Durability.FSYNC);
    }

    public static PartitionFixture leading(SimulatedDisk disk, int epoch, Durability durability) {
        var fixture = new PartitionFixture(disk);
        fixture.lead(epoch, durability);
        return fixture;
    }

    public void lead(int epoch, Durability durability) {
        lead(epoch, durability, new LogConfig(64 << 10, 1_000_000_000L, 4 << 10));
    }

    public void lead(int epoch, Durability durability, LogConfig config) {
        lead(
                epoch,
                new PartitionConfig(durability, 1, PartitionConfig.DEFAULT_TIMESTAMP_AFTER_MAX_MS),
                config);
    }

    void lead(int epoch, PartitionConfig partitionConfig, LogConfig config) {
        partition.applyImage(
                AssignmentBuilder.of(new AssignedReplica(1, INCARNATION, new UUID(5, 6), true))
                        .epochs(epoch, epoch)
                        .build(),
                partitionConfig,
                config);
        runWorkers();
    }

    void produce(String name, ByteBuffer batch, Acks acks) {
        partition.produce(
                TestBatches.command(batch, acks),
                new ProduceListener() {
                    @Override
                    public void onBatchReleased() {
                        released.add(name);
                    }

                    @Override
                    public void onOutcome(ProduceOutcome outcome) {
                        if (outcomes.put(name, outcome) != null) {
                            throw new AssertionError(name + " was completed twice");
                        }
                    }
                });
    }

    List<FetchOutcome> fetch(long offset, boolean waitForData) {
        var outcomes = new ArrayList<FetchOutcome>();
        partition.fetch(
                new FetchParams(
                        offset,
                        1 << 20,
                        OptionalInt.empty(),
                        waitForData,
                        IsolationLevel.READ_COMMITTED),
                outcomes::add);
        return outcomes;
    }

    /// Returns the values that a consumer can read, starting with the batch that contains `offset`.
    public List<String> read(long offset) {
        var values = new ArrayList<String>();
        var next = offset;
        while (fetch(next, false).getFirst() instanceof FetchOutcome.Data data) {
            if (data.slice().sizeBytes() == 0) {
                return values;
            }
            values.addAll(TestBatches.values(data.slice().buffer()));
            next = data.slice().nextOffset();
            data.slice().release();
        }
        throw new AssertionError("no data at " + next);
    }

    public void runWorkers() {
        Runnable task;
        while ((task = workers.poll()) != null) {
            task.run();
        }
    }

    /// Runs one flush and the worker tasks that follow it.
    public void runFlush() {
        flushes.remove().run();
        runWorkers();
    }

    /// Runs worker tasks and flushes until none are left.
    public void settle() {
        runWorkers();
        while (!flushes.isEmpty()) {
            runFlush();
        }
    }

    public void tick() {
        partition.tick();
        runWorkers();
    }

    ProduceReceipt receipt(String name) {
        if (outcomes.get(name) instanceof ProduceOutcome.Accepted(ProduceReceipt receipt)) {
            return receipt;
        }
        throw new AssertionError(name + " was not accepted: " + outcomes.get(name));
    }
}
