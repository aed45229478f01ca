// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.watch.ImageListener;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;

/// Runs a state machine ([CoordinatorShard]) for each partition of a coordinator's internal topic
/// that this node leads, like Kafka's class of the same name.
///
/// Each state machine, called a shard, receives events only after it has replayed its partition's
/// whole log. Its responses and other effects are delivered only after all earlier records are
/// committed. After a failover, the new coordinator therefore knows everything that a client has
/// been told.
///
/// Thread-safe. All work and all listener calls run on the thread of the [CoordinatorEnvironment].
/// The code that creates the runtime must subscribe it to metadata changes.
///
/// @param <S> the type of shards; see [CoordinatorShard] for the other parameters
public final class CoordinatorRuntime<
                S extends CoordinatorShard<E, F, R>, E, F extends CoordinatorShard.Effect, R>
        implements ImageListener, AutoCloseable {

    /// The delay after an event until the deadlines are read again, and between attempts to
    /// continue work that is overdue. Otherwise the runtime sleeps until the next deadline.
    private static final long TICK_MS = 100;

    /// The shortest pause between ticks, so that deadlines which are close together share one.
    private static final long MIN_TICK_MS = 10;

    /// The pause while calls wait for a shard.
    private static final long LOADING_TICK_MS = 10;

    /// Creates the shards of a coordinator.
    @FunctionalInterface
    public interface ShardFactory<S> {

        /// Creates an empty shard. A shard that fails is replaced within its leader epoch.
        ///
        /// @param leaderEpoch the epoch in which this node leads `partition`; the metadata image
        ///   may already have a later one
        S create(TopicIdPartition partition, int leaderEpoch);
    }

    /// The parts that differ between coordinators.
    ///
    /// @param sender receives the effects that are not for a stream or call; must not block
    /// @param sweepIntervalMs the interval at which shards tick even without a deadline
    public record Definition<S, F, R>(
            CoordinatorTopic topic,
            CoordinatorRecordCodec<R> codec,
            ShardFactory<S> shards,
            Consumer<F> sender,
            long sweepIntervalMs) {}

    /// The state that the runtimes of a [CoordinatorPool] share.
    ///
    /// @param onActivity called on a runtime's thread soon after its shards may have changed
    record Shared(
            DiskReserveShares diskShares,
            ShardLoadLimiter loadLimiter,
            Consumer<CoordinatorEnvironment> onActivity) {}

    private final int nodeId;
    private final IntPredicate isAssigned;
    private final Shared shared;
    private final Definition<S, F, R> definition;
    private final CoordinatorEnvironment environment;
    private final Map<TopicIdPartition, ShardRuntime<S, E, F, R>> shards = new HashMap<>();

    private final WaitingCalls waitingCalls = new WaitingCalls();
    private final AtomicLong lastCallId = new AtomicLong(CoordinatorShard.Effect.NO_CALL);
    private final AtomicBoolean isImagePending = new AtomicBoolean();
    private volatile boolean isClosed;

    /// Whether this node has ever led one of the runtime's partitions. Until then, metadata changes
    /// do not use the thread.
    private volatile boolean hasLed;

    /// The monotonic times for which a tick is scheduled.
    private final SortedSet<Long> tickTimesMs = new TreeSet<>();

    private boolean isSweepScheduled;

    /// Creates the runtime of the node `nodeId`. It loads no shard before the first metadata image.
    public CoordinatorRuntime(
            int nodeId, Definition<S, F, R> definition, CoordinatorEnvironment environment) {
        this(
                nodeId,
                definition,
                environment,
                _ -> true,
                new Shared(new DiskReserveShares(), ShardLoadLimiter.unlimited(), _ -> {}));
    }

    /// @param isAssigned selects the indexes of the partitions that this runtime coordinates
    CoordinatorRuntime(
            int nodeId,
            Definition<S, F, R> definition,
            CoordinatorEnvironment environment,
            IntPredicate isAssigned,
            Shared shared) {
        this.nodeId = nodeId;
        this.definition = definition;
        this.environment = environment;
        this.isAssigned = isAssigned;
        this.shared = shared;
    }

    /// Returns a new, unique id for a stream or call.
    public long nextCallId() {
        return lastCallId.incrementAndGet();
    }

    /// Submits the event of a node to a shard. It does not wait behind the events of clients.
    ///
    /// @param partitionOf selects the shard's partition of the coordinator's topic
    /// @param listener receives the effects for `callId`, or is notified that this node is not the
    ///   coordinator, which includes the time in which the shard is loading
    public void submit(
            Function<TopicImage, TopicIdPartition> partitionOf,
            long callId,
            E event,
            CoordinatorListener<F> listener) {
        environment.execute(
                () -> {
                    if (!trySubmit(partitionOf, callId, event, listener)) {
                        find(partitionOf).ifPresent(shard -> shard.onEventWhileLoading(event));
                        listener.onNotAccepted();
                    }
                });
    }

    /// Like [#submit], for a stream of a client. The event waits for its owner's turn.
    public void submitInTurn(
            ResourceOwner owner,
            Function<TopicImage, TopicIdPartition> partitionOf,
            long callId,
            E event,
            CoordinatorListener<F> listener) {
        environment.execute(
                owner,
                () -> {
                    if (!trySubmit(partitionOf, callId, event, listener)) {
                        listener.onNotAccepted();
                    }
                });
    }

    /// Like [#submitInTurn], for a call. If this node is about to become the coordinator, the call
    /// waits up to two seconds for its shard, because some clients do not retry.
    public void submitWhenLoaded(
            ResourceOwner owner,
            Function<TopicImage, TopicIdPartition> partitionOf,
            long callId,
            E event,
            CoordinatorListener<F> listener) {
        BooleanSupplier attempt =
                () -> {
                    if (trySubmit(partitionOf, callId, event, listener)) {
                        return true;
                    }
                    if (mayBecomeCoordinator(partitionOf)) {
                        return false;
                    }
                    listener.onNotAccepted();
                    return true;
                };
        environment.execute(
                owner,
                () -> {
                    long nowMs = environment.now().nowMs();
                    waitingCalls.retry(nowMs);
                    if (!attempt.getAsBoolean()) {
                        waitingCalls.add(owner, attempt, listener::onNotAccepted, nowMs);
                        scheduleTickIn(LOADING_TICK_MS);
                    }
                });
    }

    private Optional<ShardRuntime<S, E, F, R>> find(
            Function<TopicImage, TopicIdPartition> partitionOf) {
        return definition.topic().find(environment.image()).map(partitionOf).map(shards::get);
    }

    /// Submits an event if its shard is active.
    private boolean trySubmit(
            Function<TopicImage, TopicIdPartition> partitionOf,
            long callId,
            E event,
            CoordinatorListener<F> listener) {
        var shard = find(partitionOf).orElse(null);
        if (shard != null) {
            // Apply the latest image first, so that a topic that this node already knows is not
            // mistaken for a deleted one.
            shard.applyLatestImage();
        }
        if (shard != null && shard.isActive()) {
            shard.submit(callId, event, listener);
            return true;
        }
        return false;
    }

    /// A node that does not know the topic yet may be its newly elected leader.
    private boolean mayBecomeCoordinator(Function<TopicImage, TopicIdPartition> partitionOf) {
        var image = environment.image();
        return !isClosed
                && definition
                        .topic()
                        .find(image)
                        .map(partitionOf)
                        .flatMap(image.topics()::partition)
                        .map(state -> state.isLedBy(nodeId))
                        .orElse(true);
    }

    /// Runs a query on a shard, whose state may include changes that are not committed yet. The
    /// query waits for its owner's turn.
    ///
    /// @return empty unless this node leads the partition and has loaded it
    public <T> CompletableFuture<Optional<T>> read(
            ResourceOwner owner, TopicIdPartition partition, Function<S, T> query) {
        return CompletableFuture.supplyAsync(
                () ->
                        Optional.ofNullable(shards.get(partition))
                                .filter(ShardRuntime::isActive)
                                .map(each -> query.apply(each.shard())),
                task -> environment.execute(owner, task));
    }

    /// Runs a query on each shard; see [#read].
    ///
    /// @return the concatenated results; empty unless all partitions that this node leads are
    ///   loaded
    public <T> CompletableFuture<Optional<List<T>>> readAll(Function<S, List<T>> query) {
        return readInto(new ArrayList<>(), ResourceOwner.SYSTEM, query);
    }

    /// Like [#readAll], but appends to `results`. Each shard takes a separate turn, so that a long
    /// list does not delay commits and other clients.
    <T> CompletableFuture<Optional<List<T>>> readInto(
            List<T> results, ResourceOwner owner, Function<S, List<T>> query) {
        var all = CompletableFuture.completedFuture(Optional.of(results));
        for (var id : ledPartitions(environment.image()).keySet()) {
            all =
                    all.thenCompose(
                            before ->
                                    before.isEmpty()
                                            ? CompletableFuture.completedFuture(before)
                                            : read(
                                                    owner,
                                                    id,
                                                    shard -> {
                                                        results.addAll(query.apply(shard));
                                                        return results;
                                                    }));
        }
        return all;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        if (!hasLed && ledPartitions(image).isEmpty()) {
            return;
        }
        hasLed = true;
        // Changes that arrive together are applied once.
        if (isImagePending.compareAndSet(false, true)) {
            environment.execute(this::followLeadership);
        }
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        onSnapshot(image);
    }

    /// Closes all shards. Open streams and calls are notified that this node is no longer the
    /// coordinator.
    @Override
    public void close() {
        isClosed = true;
        environment.execute(this::followLeadership);
    }

    /// Returns the leader epoch of each partition that this node must coordinate.
    Map<TopicIdPartition, Integer> ledPartitions(ClusterImage image) {
        var epochs = new HashMap<TopicIdPartition, Integer>();
        var topic = definition.topic().find(image).orElse(null);
        for (int i = 0; !isClosed && topic != null && i < topic.partitions().size(); i++) {
            var state = topic.partitions().get(i);
            if (isAssigned.test(i) && state.isLedBy(nodeId)) {
                epochs.put(new TopicIdPartition(topic.topicId(), i), state.leaderEpoch());
            }
        }
        return epochs;
    }

    private void followLeadership() {
        isImagePending.set(false);
        var epochs = ledPartitions(environment.image());
        for (var id : List.copyOf(shards.keySet())) {
            var shard = Objects.requireNonNull(shards.get(id));
            if (shard.leaderEpoch() != epochs.getOrDefault(id, -1) || shard.mayReload()) {
                shards.remove(id);
                shard.close();
            }
            if (!epochs.containsKey(id)) {
                shared.loadLimiter().clearRefusal(id);
            }
        }
        epochs.forEach(this::coordinate);
        shared.onActivity().accept(environment);
        waitingCalls.retry(environment.now().nowMs());
        if (!waitingCalls.isEmpty()) {
            scheduleTickIn(LOADING_TICK_MS);
        }
    }

    private void coordinate(TopicIdPartition id, int leaderEpoch) {
        var shard = shards.get(id);
        var replica = environment.replica(id);
        if (shard == null && replica.isPresent()) {
            shard =
                    new ShardRuntime<>(
                            definition,
                            environment,
                            shared,
                            replica.get(),
                            leaderEpoch,
                            this::scheduleTick);
            shards.put(id, shard);
            shard.start();
            hasLed = true;
            scheduleSweep();
        }
        if (shard == null || shard.isClosed()) {
            scheduleTick();
        } else {
            shard.applyLatestImage();
        }
    }

    private void scheduleTick() {
        scheduleTickIn(TICK_MS);
    }

    private void scheduleTickIn(long delayMs) {
        long timeMs = environment.now().nowMs() + delayMs;
        if (tickTimesMs.isEmpty() || timeMs < tickTimesMs.getFirst()) {
            tickTimesMs.add(timeMs);
            environment.schedule(delayMs, () -> tick(timeMs));
        }
    }

    private void tick(long scheduledMs) {
        tickTimesMs.remove(scheduledMs);
        long nowMs = environment.now().nowMs();
        shards.values().stream()
                .filter(shard -> shard.deadlineMs() <= nowMs)
                .forEach(ShardRuntime::tick);
        followLeadership();
        long deadlineMs =
                shards.values().stream()
                        .mapToLong(ShardRuntime::deadlineMs)
                        .reduce(Long.MAX_VALUE, Math::min);
        if (deadlineMs < Long.MAX_VALUE) {
            scheduleTickIn(
                    deadlineMs > nowMs ? Math.max(MIN_TICK_MS, deadlineMs - nowMs) : TICK_MS);
        }
    }

    private void scheduleSweep() {
        if (!isSweepScheduled) {
            isSweepScheduled = true;
            environment.schedule(definition.sweepIntervalMs(), this::sweep);
        }
    }

    private void sweep() {
        isSweepScheduled = false;
        if (!shards.isEmpty()) {
            scheduleSweep();
            shards.values().forEach(ShardRuntime::tick);
            scheduleTick();
        }
    }
}
