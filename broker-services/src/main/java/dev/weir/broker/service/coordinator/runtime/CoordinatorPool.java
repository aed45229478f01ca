// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.broker.foundation.limits.request.OwnerTaskLimiter;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/// Runs the group or transaction coordinator on several threads. Each thread has a
/// [CoordinatorRuntime], which serves some partitions of the coordinator's internal topic.
///
/// A partition always has the same thread, so the events of a group or transactional id keep their
/// order. Each thread gets a range of consecutive partitions. Round-robin would balance poorly,
/// because partition leaders are also assigned round-robin. With three nodes and three threads, a
/// node would lead partitions 0, 3, 6 and so on, and all of them would run on one thread.
///
/// Thread-safe; never blocks. The code that creates the pool must subscribe it to metadata changes.
public final class CoordinatorPool<
                S extends CoordinatorShard<E, F, R>, E, F extends CoordinatorShard.Effect, R>
        implements ImageListener, AutoCloseable {
    private static final long SAMPLE_DELAY_MS = 2_000;

    private final int partitionCount;
    private final int threadCount;
    private final Runnable sampler;
    private final List<NodeCoordinatorEnvironment> environments = new ArrayList<>();
    private final List<CoordinatorRuntime<S, E, F, R>> runtimes = new ArrayList<>();
    private final AtomicBoolean isSampleScheduled = new AtomicBoolean();
    private final OwnerTaskLimiter fullReads = new OwnerTaskLimiter(1);

    /// @param name the name of the threads, without the prefix `weir-`
    /// @param definitions creates the definition for one thread
    /// @param sampler runs on one of the threads about two seconds after a shard may have changed
    public CoordinatorPool(
            int nodeId,
            String name,
            int partitionCount,
            CoordinatorThreads threads,
            Function<CoordinatorEnvironment, CoordinatorRuntime.Definition<S, F, R>> definitions,
            Runnable sampler) {
        this.partitionCount = partitionCount;
        this.threadCount = Math.min(threads.count(), partitionCount);
        this.sampler = sampler;
        var factory = new NamedThreadFactory(name);
        var shared =
                new CoordinatorRuntime.Shared(
                        new DiskReserveShares(), threads.loadLimiter(), this::scheduleSample);
        for (int i = 0; i < threadCount; i++) {
            int thread = i;
            var environment = threads.environments().apply(factory);
            environments.add(environment);
            runtimes.add(
                    new CoordinatorRuntime<>(
                            nodeId,
                            definitions.apply(environment),
                            environment,
                            partition -> threadOf(partition) == thread,
                            shared));
        }
    }

    private int threadOf(int partition) {
        return Math.floorMod(partition, partitionCount) * threadCount / partitionCount;
    }

    /// Returns the runtime of the partition with this index.
    public CoordinatorRuntime<S, E, F, R> runtimeOf(int partition) {
        return runtimes.get(threadOf(partition));
    }

    /// Returns [NodeCoordinatorEnvironment#queuedTasks] for the thread of a partition.
    public int queuedTasks(int partition) {
        return environments.get(threadOf(partition)).queuedTasks();
    }

    /// Returns a new id for a stream or call, which is unique among all runtimes.
    public long nextCallId() {
        return runtimes.getFirst().nextCallId();
    }

    /// Runs a query on one shard after the other; see [CoordinatorRuntime#readAll]. The reads of a
    /// user or address do not overlap, because each may hold an entry for every key.
    public <T> CompletableFuture<Optional<List<T>>> readAll(
            ResourceOwner owner, Function<S, List<T>> query) {
        return fullReads.submit(owner, () -> readEachRuntime(owner, query));
    }

    private <T> CompletableFuture<Optional<List<T>>> readEachRuntime(
            ResourceOwner owner, Function<S, List<T>> query) {
        var all = CompletableFuture.completedFuture(Optional.<List<T>>of(new ArrayList<>()));
        for (var runtime : runtimes) {
            all =
                    all.thenCompose(
                            before ->
                                    before.isEmpty()
                                            ? CompletableFuture.completedFuture(before)
                                            : runtime.readInto(before.get(), owner, query));
        }
        return all;
    }

    /// Runs a query on each shard that is loaded, and returns the results.
    public <T> CompletableFuture<List<T>> readLoaded(Function<S, T> query) {
        var image = environments.getFirst().image();
        var reads = new ArrayList<CompletableFuture<Optional<T>>>();
        for (var runtime : runtimes) {
            for (var id : runtime.ledPartitions(image).keySet()) {
                reads.add(runtime.read(ResourceOwner.SYSTEM, id, query));
            }
        }
        return CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> reads.stream().flatMap(read -> read.join().stream()).toList());
    }

    private void scheduleSample(CoordinatorEnvironment environment) {
        if (isSampleScheduled.compareAndSet(false, true)) {
            environment.schedule(
                    SAMPLE_DELAY_MS,
                    () -> {
                        isSampleScheduled.set(false);
                        sampler.run();
                    });
        }
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        runtimes.forEach(runtime -> runtime.onSnapshot(image));
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        onSnapshot(image);
    }

    /// Closes all shards and stops the threads; see [CoordinatorRuntime#close].
    @Override
    public void close() {
        runtimes.forEach(CoordinatorRuntime::close);
        environments.forEach(NodeCoordinatorEnvironment::close);
    }
}
