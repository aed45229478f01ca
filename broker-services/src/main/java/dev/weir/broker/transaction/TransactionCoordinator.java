// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.coordinator.CoordinatorEnvironment;
import dev.weir.broker.coordinator.CoordinatorListener;
import dev.weir.broker.coordinator.CoordinatorRuntime;
import dev.weir.broker.coordinator.CoordinatorTopic;
import dev.weir.broker.coordinator.NodeCoordinatorEnvironment;
import dev.weir.broker.coordinator.core.CoordinatorShard;
import dev.weir.broker.transaction.core.TransactionEffect;
import dev.weir.broker.transaction.core.TransactionEvent;
import dev.weir.broker.transaction.core.TransactionRecord;
import dev.weir.broker.transaction.core.TransactionResult;
import dev.weir.broker.transaction.core.TransactionSettings;
import dev.weir.broker.transaction.core.TransactionShard;
import dev.weir.broker.transaction.core.TransactionStatistics;
import dev.weir.broker.transaction.wire.TransactionRecordCodec;
import dev.weir.common.FairShare;
import dev.weir.common.ResourceOwner;
import dev.weir.common.ResourceUsage;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.replica.core.TransactionMessage;
import dev.weir.replica.core.TransactionalProducerIds;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Coordinates the transactional ids whose `__transaction_state` partition this node leads, on a
/// [CoordinatorRuntime]. The runtime and its thread are created when the topic first exists.
///
/// Thread-safe; never blocks. Results complete on the coordinator thread.
public final class TransactionCoordinator implements ImageListener, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TransactionCoordinator.class);

    /// The topic that stores the state of transactional ids. Its name is the same as in Kafka.
    public static final CoordinatorTopic STATE_TOPIC =
            new CoordinatorTopic(
                    TopicNameValidator.TRANSACTION_STATE_TOPIC,
                    TransactionalProducerIds.SHARD_COUNT,
                    Map.of(
                            // Small, because a new coordinator replays the partition.
                            ConfigKeys.SEGMENT_BYTES.name(),
                            Integer.toString(4 * 1024 * 1024),
                            // A decision that is lost after one marker would tear its transaction.
                            ConfigKeys.DURABILITY.name(),
                            ConfigKeys.FSYNC));

    /// Bounds the calls that accumulate while a shard cannot commit. Their owners share the limit,
    /// and one client can have at least 2,000.
    static final int MAX_CALLS_PER_SHARD = 2_700;

    /// The backlog of the coordinator thread above which messages are dropped.
    private static final int MAX_QUEUED_TASKS = 20_000;

    private static final long STATISTICS_INTERVAL_MS = 2_000;

    private static final CoordinatorListener<TransactionEffect> NO_LISTENER =
            new CoordinatorListener<>() {
                @Override
                public void onEffect(TransactionEffect effect) {}

                @Override
                public void onNotCoordinator() {}
            };

    private record Running(
            NodeCoordinatorEnvironment environment,
            CoordinatorRuntime<
                            TransactionShard,
                            TransactionEvent,
                            TransactionEffect,
                            TransactionRecord>
                    runtime) {}

    private final int nodeId;
    private final Supplier<ClusterImage> image;
    private final Supplier<NodeCoordinatorEnvironment> newEnvironment;
    private final TransactionSettings settings;
    private final Consumer<List<TransactionMessage.ToParticipant>> sender;
    private final TransactionMonitor monitor;

    /// The open calls of each shard. Each element is guarded by itself.
    private final List<FairShare> openCalls =
            Stream.generate(() -> new FairShare(MAX_CALLS_PER_SHARD))
                    .limit(TransactionalProducerIds.SHARD_COUNT)
                    .toList();

    private volatile @Nullable Running running;

    /// The latest sample of each shard that this node coordinates.
    private volatile List<ResourceUsage> shardUsage = List.of();

    @GuardedBy("this")
    private boolean isClosed;

    /// The messages of the current task. Used only on the coordinator thread.
    private List<TransactionMessage.ToParticipant> outbox = new ArrayList<>();

    /// Creates the coordinator. The owner must subscribe it to metadata changes.
    ///
    /// @param nodeId this node's id
    /// @param image supplies the latest metadata image
    /// @param sender sends messages to participants, on the coordinator thread; must not block
    public TransactionCoordinator(
            int nodeId,
            Supplier<ClusterImage> image,
            Supplier<NodeCoordinatorEnvironment> newEnvironment,
            TransactionSettings settings,
            Consumer<List<TransactionMessage.ToParticipant>> sender,
            TransactionMonitor monitor) {
        this.nodeId = nodeId;
        this.image = image;
        this.newEnvironment = newEnvironment;
        this.settings = settings;
        this.sender = sender;
        this.monitor = monitor;
    }

    @Override
    public void onSnapshot(ClusterImage latest) {
        var current = runningAt(latest);
        if (current != null) {
            current.runtime.onSnapshot(latest);
        }
    }

    @Override
    public void onDelta(ClusterImage latest, ImageDelta delta) {
        onSnapshot(latest);
    }

    /// Returns the runtime, or null if the topic does not exist.
    private @Nullable Running runningAt(ClusterImage latest) {
        return running != null || STATE_TOPIC.find(latest).isEmpty() ? running : start(latest);
    }

    private synchronized @Nullable Running start(ClusterImage latest) {
        if (running == null && !isClosed) {
            var environment = newEnvironment.get();
            var definition =
                    new CoordinatorRuntime.Definition<>(
                            STATE_TOPIC,
                            new TransactionRecordCodec(),
                            (id, _) -> new TransactionShard(id.partition(), settings),
                            (TransactionEffect effect) -> onEffect(effect, environment),
                            settings.expiryScanIntervalMs());
            var started =
                    new Running(
                            environment, new CoordinatorRuntime<>(nodeId, definition, environment));
            started.runtime.onSnapshot(latest);
            running = started;
            environment.execute(() -> sampleStatistics(started));
        }
        return running;
    }

    private void onEffect(TransactionEffect effect, CoordinatorEnvironment environment) {
        switch (effect) {
            case TransactionEffect.Send(var message) -> {
                if (outbox.isEmpty()) {
                    environment.execute(this::sendOutbox);
                }
                outbox.add(message);
            }
            case TransactionEffect.Decided decision -> monitor.onDecided(decision);
            case TransactionEffect.Response response ->
                    LOG.warn("Dropped a response without a call: {}", response);
        }
    }

    private void sampleStatistics(Running current) {
        current.environment.schedule(STATISTICS_INTERVAL_MS, () -> sampleStatistics(current));
        // While a shard is loading, the previous sample stays valid.
        var _ =
                current.runtime
                        .readAll(shard -> List.of(shard.statistics()))
                        .thenApply(
                                shards ->
                                        shards.map(
                                                all ->
                                                        all.stream()
                                                                .reduce(
                                                                        TransactionStatistics.EMPTY,
                                                                        TransactionStatistics
                                                                                ::plus)))
                        .thenAccept(
                                total ->
                                        total.ifPresent(
                                                each ->
                                                        monitor.onStatistics(
                                                                each, System.currentTimeMillis())));
        var _ =
                current.runtime
                        .readAll(shard -> List.of(shard.usage()))
                        .thenAccept(shards -> shards.ifPresent(all -> shardUsage = all));
    }

    /// Returns the memory of this node's transactional ids and its largest owners, as of the last
    /// few seconds. An owner's amount includes only the shards in which it is among the largest.
    public ResourceUsage usage() {
        var shards = shardUsage;
        return ResourceUsage.sum(
                TransactionShard.RESOURCE,
                settings.maxShardBytes() * Math.max(1, shards.size()),
                shards);
    }

    private void sendOutbox() {
        var messages = outbox;
        outbox = new ArrayList<>();
        sender.accept(messages);
    }

    /// Submits a request to the shard of a partition of [#STATE_TOPIC].
    ///
    /// @param event creates the event from the call id
    /// @return empty if this node is not, or is no longer, the shard's coordinator
    CompletableFuture<Optional<TransactionResult>> submit(
            int shard, ResourceOwner owner, LongFunction<TransactionEvent> event) {
        var current = runningAt(image.get());
        if (current == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        long callId = current.runtime.nextCallId();
        var request = event.apply(callId);
        var call = new Call(openCalls.get(shard), owner);
        if (!call.tryOpen()) {
            return CompletableFuture.completedFuture(
                    Optional.of(new TransactionResult.Overloaded("waiting requests")));
        }
        current.runtime.submitWhenLoaded(
                owner,
                topic -> new TopicIdPartition(topic.topicId(), shard),
                callId,
                request,
                call);
        return call.result;
    }

    /// Delivers a participant's message. It is dropped unless this node is its coordinator.
    public void onMessage(TransactionMessage.ToCoordinator message) {
        var current = running;
        if (current != null && current.environment.queuedTasks() < MAX_QUEUED_TASKS) {
            int shard = TransactionalProducerIds.shardOf(message.producerId());
            current.runtime.submit(
                    topic -> new TopicIdPartition(topic.topicId(), shard),
                    CoordinatorShard.Effect.NO_CALL,
                    new TransactionEvent.MessageReceived(message),
                    NO_LISTENER);
        }
    }

    /// Runs a query on each shard of this node; see [CoordinatorRuntime#readAll].
    <T> CompletableFuture<Optional<List<T>>> readAll(
            ResourceOwner owner, Function<TransactionShard, List<T>> query) {
        var current = runningAt(image.get());
        return current == null
                ? CompletableFuture.completedFuture(Optional.of(List.of()))
                : current.runtime.readAll(owner, query);
    }

    /// Stops coordinating. Open calls are notified that this node is no longer the coordinator.
    @Override
    public synchronized void close() {
        isClosed = true;
        var current = running;
        if (current != null) {
            current.runtime.close();
            current.environment.close();
        }
    }

    /// A request that counts against its owner's share of a shard until it completes.
    private static final class Call implements CoordinatorListener<TransactionEffect> {

        private final FairShare share;
        private final ResourceOwner owner;
        private final CompletableFuture<Optional<TransactionResult>> result =
                new CompletableFuture<>();

        Call(FairShare share, ResourceOwner owner) {
            this.share = share;
            this.owner = owner;
        }

        boolean tryOpen() {
            synchronized (share) {
                if (!share.admits(owner, 1)) {
                    return false;
                }
                share.add(owner, 1);
                return true;
            }
        }

        @Override
        public void onEffect(TransactionEffect effect) {
            complete(Optional.of(((TransactionEffect.Response) effect).result()));
        }

        @Override
        public void onNotCoordinator() {
            complete(Optional.empty());
        }

        void complete(Optional<TransactionResult> value) {
            if (result.isDone()) {
                return;
            }
            synchronized (share) {
                share.add(owner, -1);
            }
            result.complete(value);
        }
    }
}
