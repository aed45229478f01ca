// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.service.admin.StubMetadataSource;
import dev.weir.broker.service.remote.RemoteStorage;
import dev.weir.broker.service.remote.UploadLane;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.Clocks;
import dev.weir.replica.Partition;
import dev.weir.replica.TierStatus;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;
import dev.weir.testkit.Await;
import dev.weir.time.Clock;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/// Tests the order in which partitions get the upload threads, and what a leader reports during an
/// outage. There is no store, so jobs fail.
class RemoteLogManagerTest {

    private static final UUID ID = new UUID(1, 1);
    private static final int QUEUED_JOBS = 2_000;

    private final RemoteStorage storage = new RemoteStorage(false);
    private final AtomicLong nowNs = new AtomicLong();
    private final Queue<Runnable> timers = new ConcurrentLinkedQueue<>();
    private final List<Integer> checked = new ArrayList<>();
    private final CompletableFuture<Boolean> jobStarted = new CompletableFuture<>();
    private final CompletableFuture<Boolean> jobEnded = new CompletableFuture<>();
    private volatile RemoteLogState remote = RemoteLogState.NONE;
    private Thread managerThread;
    private RemoteLogManager manager;

    @AfterEach
    void close() {
        manager.close();
        storage.close();
    }

    @ParameterizedTest
    @CsvSource({"1000000, ROUTINE", "100, BACKLOG"})
    void largeAndSmallBacklogsDoNotQueueBehindEachOther(long backlogBytes, UploadLane busyLane)
            throws InterruptedException {
        start(0, backlogBytes);
        var queued = new CompletableFuture<Boolean>();
        var ended = new Semaphore(0);
        var overtaken = new AtomicInteger();
        var executor = storage.uploadExecutor(ResourceOwner.UNKNOWN, busyLane);
        for (int i = 0; i < QUEUED_JOBS; i++) {
            executor.execute(
                    () -> {
                        queued.join();
                        if (jobStarted.isDone()) {
                            overtaken.incrementAndGet();
                        } else {
                            // The pool divides time, so a job must take some.
                            LockSupport.parkNanos(20_000_000);
                        }
                        ended.release();
                    });
        }

        tick();
        queued.complete(true);
        ended.acquire(QUEUED_JOBS);

        assertThat(overtaken).hasValueGreaterThan(RemoteStorage.UPLOAD_THREADS);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 0"})
    void partitionThatHadATurnIsCheckedLast(int served, int waiting) {
        start(served, 100);
        tick();
        await("the first job").until(jobEnded::isDone);
        checked.clear();

        tick();

        assertThat(checked).containsExactly(waiting, served);
    }

    /// The local log still has all records, and they may expire next. The pointer is from before
    /// the first upload, or an earlier leader has emptied it.
    @ParameterizedTest
    @ValueSource(longs = {0, 2})
    void startOffsetIsUnknownBeforeTheVerificationEvenIfTheLocalLogIsComplete(long version) {
        remote = RemoteLogState.empty(version);
        start(0, 100);
        tick();

        assertThat(checked).contains(0);
        assertThat(manager.isStartOffsetKnown(new TopicIdPartition(ID, 0), 0)).isFalse();
    }

    /// The disk is real, so other processes decide whether it is filling up.
    @Test
    void findingOfStuckUploadsStatesTheMeasuredTrendOfTheDisk() {
        start(-1, 100);

        Await.repeatUntil(
                "a finding with the trend of the disk",
                Await.TIMEOUT,
                () -> hasFinding("uploads are stuck .*(full within \\d.*|is not filling up)"),
                this::tick);
    }

    private boolean hasFinding(String regex) {
        return manager.problems().stream().anyMatch(problem -> problem.message().matches(regex));
    }

    private void tick() {
        nowNs.addAndGet(Duration.ofSeconds(1).toNanos());
        timers.remove().run();
    }

    /// Leads two partitions, of which at most one has an open log and can therefore run a job.
    private void start(int openPartition, long backlogBytes) {
        managerThread = Thread.currentThread();
        var image = image();
        storage.connect(() -> image);
        var metadata =
                new StubMetadataSource(image) {
                    @Override
                    public CompletionStage<CommandOutcome> submit(
                            ControllerCommand command, Duration timeout) {
                        throw new UnsupportedOperationException();
                    }
                };
        var segment = new SegmentInfo(Path.of("segment"), 0, 1, backlogBytes, 0, false);
        Supplier<Optional<TierStatus>> status =
                () ->
                        Optional.of(
                                new TierStatus(
                                        0,
                                        remote,
                                        false,
                                        0,
                                        0,
                                        0,
                                        1,
                                        1,
                                        LeaderEpochHistory.empty(),
                                        List.of(segment)));
        var replicas =
                new StubRegistry(
                        List.of(
                                replica(0, openPartition == 0 ? status : Optional::empty),
                                replica(1, openPartition == 1 ? status : Optional::empty)));
        var memory = new MemoryBudget(1 << 20);
        var clock = new Clocks(Clock.of(nowNs::get, () -> 0));
        var disks = List.of(Path.of("."));
        var node =
                new UploadDependencies(
                        1, Map.of(), metadata, replicas, disks, storage, memory, memory, clock);
        manager =
                new RemoteLogManager(
                        node,
                        (_, _, task) -> {
                            timers.add(task);
                            if (Thread.currentThread() != managerThread) {
                                jobEnded.complete(true);
                            }
                            return new CompletableFuture<>();
                        });
        manager.onSnapshot(image);
    }

    private static ClusterImage image() {
        var empty = ClusterImage.EMPTY;
        var state =
                PartitionState.builder(List.of(1), List.of(ID))
                        .isr(List.of(1))
                        .leader(OptionalInt.of(1))
                        .build();
        return new ClusterImage(
                        1,
                        empty.activation().branch(ID, 0),
                        empty.features(),
                        empty.topics(),
                        empty.brokers(),
                        empty.configs(),
                        empty.security(),
                        empty.nextProducerId())
                .with(
                        List.of(
                                new TopicCreated(ID, "orders"),
                                new PartitionCreated(ID, 0, state),
                                new PartitionCreated(ID, 1, state),
                                new ConfigSet(
                                        new ConfigScope.Topic(ID),
                                        "remote.storage.enable",
                                        "true")));
    }

    private Partition replica(int partition, Supplier<Optional<TierStatus>> status) {
        InvocationHandler handler =
                (proxy, method, arguments) ->
                        switch (method.getName()) {
                            case "id" -> new TopicIdPartition(ID, partition);
                            case "tierStatus" -> {
                                if (Thread.currentThread() == managerThread) {
                                    checked.add(partition);
                                } else {
                                    jobStarted.complete(true);
                                }
                                yield status.get();
                            }
                            default -> InvocationHandler.invokeDefault(proxy, method, arguments);
                        };
        return (Partition)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(), new Class<?>[] {Partition.class}, handler);
    }

    private record StubRegistry(List<Partition> all) implements PartitionRegistry {

        @Override
        public Optional<Partition> find(TopicIdPartition id) {
            return Optional.of(all.get(id.partition()));
        }

        @Override
        public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
            throw new UnsupportedOperationException();
        }
    }
}
