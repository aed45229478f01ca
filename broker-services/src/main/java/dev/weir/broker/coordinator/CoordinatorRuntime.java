// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.coordinator;

import dev.weir.broker.coordinator.core.CoordinatorShard;
import dev.weir.broker.coordinator.core.DiskReserveShare;
import dev.weir.common.ResourceOwner;
import dev.weir.common.TopicIdPartition;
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
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/// Runs a [CoordinatorShard] for each partition of a [CoordinatorTopic] that this node leads. A
/// shard receives events only after the whole log has been replayed, and its effects are delivered
/// only after all earlier records are committed. The next coordinator therefore knows everything
/// that a client has been told.
///
/// Thread-safe. All work and all listener calls run on the thread of the [CoordinatorEnvironment].
/// The owner must subscribe the runtime to metadata changes.
///
/// @param <S> the type of shards; see [CoordinatorShard] for the other parameters
public final class CoordinatorRuntime<
                S extends CoordinatorShard<E, F, R>, E, F extends CoordinatorShard.Effect, R>
        implements ImageListener, AutoCloseable {

    /// The longest pause between two checks for timeouts. A known deadline shortens it.
    private static final long TICK_MS = 100;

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

    private final int nodeId;
    private final Definition<S, F, R> definition;
    private final CoordinatorEnvironment environment;
    private final Map<TopicIdPartition, ShardRuntime<S, E, F, R>> shards = new HashMap<>();
    private final Map<UUID, DiskReserveShare> diskShares = new HashMap<>();
    private final WaitingCalls waitingCalls = new WaitingCalls();
    private final AtomicLong lastCallId = new AtomicLong(CoordinatorShard.Effect.NO_CALL);
    private final AtomicBoolean isImagePending = new AtomicBoolean();
    private volatile boolean isClosed;
    private boolean isTickScheduled;

    /// Creates the runtime of the node `nodeId`. It loads no shard before the first metadata image.
    public CoordinatorRuntime(
            int nodeId, Definition<S, F, R> definition, CoordinatorEnvironment environment) {
        this.nodeId = nodeId;
        this.definition = definition;
        this.environment = environment;
        environment.schedule(definition.sweepIntervalMs(), this::sweep);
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
            shard.submit(callId, event, listener, diskShares);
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

    /// Runs a query on each shard, whose state may include changes that are not committed yet.
    ///
    /// @return the concatenated results; empty unless all partitions that this node leads are
    ///   loaded
    public <T> CompletableFuture<Optional<List<T>>> readAll(Function<S, List<T>> query) {
        return readAll(ResourceOwner.SYSTEM, query);
    }

    /// Like [#readAll(Function)], for a client. The query waits for its owner's turn.
    public <T> CompletableFuture<Optional<List<T>>> readAll(
            ResourceOwner owner, Function<S, List<T>> query) {
        return CompletableFuture.supplyAsync(
                () -> {
                    if (!shards.keySet().equals(ledPartitions().keySet())
                            || !shards.values().stream().allMatch(ShardRuntime::isActive)) {
                        return Optional.empty();
                    }
                    var results = new ArrayList<T>();
                    shards.values().forEach(each -> results.addAll(query.apply(each.shard())));
                    return Optional.of(results);
                },
                task -> environment.execute(owner, task));
    }

    @Override
    public void onSnapshot(ClusterImage image) {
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
    private Map<TopicIdPartition, Integer> ledPartitions() {
        var epochs = new HashMap<TopicIdPartition, Integer>();
        var topic = definition.topic().find(environment.image()).orElse(null);
        for (int i = 0; !isClosed && topic != null && i < topic.partitions().size(); i++) {
            var state = topic.partitions().get(i);
            if (state.isLedBy(nodeId)) {
                epochs.put(new TopicIdPartition(topic.topicId(), i), state.leaderEpoch());
            }
        }
        return epochs;
    }

    private void followLeadership() {
        isImagePending.set(false);
        var epochs = ledPartitions();
        for (var id : List.copyOf(shards.keySet())) {
            var shard = Objects.requireNonNull(shards.get(id));
            if (shard.leaderEpoch() != epochs.getOrDefault(id, -1) || shard.mayReload()) {
                shards.remove(id);
                shard.close();
            }
        }
        epochs.forEach(this::coordinate);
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
                            replica.get(),
                            leaderEpoch,
                            this::scheduleTick);
            shards.put(id, shard);
            shard.start();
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
        if (!isTickScheduled) {
            isTickScheduled = true;
            environment.schedule(delayMs, this::tick);
        }
    }

    private void tick() {
        isTickScheduled = false;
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
            scheduleTickIn(deadlineMs > nowMs ? Math.min(TICK_MS, deadlineMs - nowMs) : TICK_MS);
        }
    }

    private void sweep() {
        environment.schedule(definition.sweepIntervalMs(), this::sweep);
        shards.values().forEach(ShardRuntime::tick);
    }
}
