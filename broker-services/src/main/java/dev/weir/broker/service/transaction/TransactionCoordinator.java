// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.service.coordinator.runtime.CoordinatorEnvironment;
import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.coordinator.runtime.CoordinatorPool;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRuntime;
import dev.weir.broker.service.coordinator.runtime.CoordinatorThreads;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.transaction.core.TransactionEffect;
import dev.weir.broker.service.transaction.core.TransactionEvent;
import dev.weir.broker.service.transaction.core.TransactionRecord;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.broker.service.transaction.core.TransactionSettings;
import dev.weir.broker.service.transaction.core.TransactionShard;
import dev.weir.broker.service.transaction.core.TransactionStatistics;
import dev.weir.broker.service.transaction.wire.TransactionRecordCodec;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// This node's transaction coordinator. As in Kafka, it manages the transactional ids whose
/// `__transaction_state` partition this node leads. It runs on the threads of a [CoordinatorPool],
/// which is created only once `__transaction_state` exists.
///
/// Thread-safe; never blocks. Results complete on a coordinator thread.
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

    /// The name of [#fullestPartition] in a [ResourceUsage].
    private static final String PARTITION_RESOURCE = "transactional-ids-partition";

    /// Bounds the calls that accumulate while a shard cannot commit. Their owners share the limit,
    /// and one client can have at least 2,000.
    static final int MAX_CALLS_PER_SHARD = 2_700;

    /// The backlog of a coordinator thread above which messages are dropped.
    private static final int MAX_QUEUED_TASKS = 20_000;

    private static final CoordinatorListener<TransactionEffect> NO_LISTENER =
            new CoordinatorListener<>() {
                @Override
                public void onEffect(TransactionEffect effect) {}

                @Override
                public void onNotCoordinator() {}
            };

    private record Running(
            CoordinatorPool<
                            TransactionShard,
                            TransactionEvent,
                            TransactionEffect,
                            TransactionRecord>
                    pool) {}

    private final int nodeId;
    private final Supplier<ClusterImage> image;
    private final CoordinatorThreads threads;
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

    /// Creates the coordinator. The owner must subscribe it to metadata changes.
    ///
    /// @param nodeId this node's id
    /// @param image supplies the latest metadata image
    /// @param sender sends messages to participants, on any coordinator thread; must not block
    public TransactionCoordinator(
            int nodeId,
            Supplier<ClusterImage> image,
            CoordinatorThreads threads,
            TransactionSettings settings,
            Consumer<List<TransactionMessage.ToParticipant>> sender,
            TransactionMonitor monitor) {
        this.nodeId = nodeId;
        this.image = image;
        this.threads = threads;
        this.settings = settings;
        this.sender = sender;
        this.monitor = monitor;
    }

    @Override
    public void onSnapshot(ClusterImage latest) {
        var current = runningAt(latest);
        if (current != null) {
            current.pool.onSnapshot(latest);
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
            var started =
                    new Running(
                            new CoordinatorPool<>(
                                    nodeId,
                                    "transactions",
                                    STATE_TOPIC.partitionCount(),
                                    threads,
                                    this::definition,
                                    this::sampleStatistics));
            running = started;
            started.pool.onSnapshot(latest);
        }
        return running;
    }

    private CoordinatorRuntime.Definition<TransactionShard, TransactionEffect, TransactionRecord>
            definition(CoordinatorEnvironment environment) {
        return new CoordinatorRuntime.Definition<>(
                STATE_TOPIC,
                new TransactionRecordCodec(),
                (id, _) -> new TransactionShard(id.partition(), settings),
                new Outbox(environment)::onEffect,
                settings.expiryScanIntervalMs());
    }

    private void sampleStatistics() {
        var pool = Objects.requireNonNull(running).pool;
        // A shard may stay unloaded indefinitely, which must not hide the state of the others.
        var _ = pool.readLoaded(TransactionShard::statistics).thenAccept(this::report);
        var _ = pool.readLoaded(TransactionShard::usage).thenAccept(shards -> shardUsage = shards);
    }

    private void report(List<TransactionStatistics> shards) {
        monitor.onStatistics(
                shards.stream().reduce(TransactionStatistics.EMPTY, TransactionStatistics::plus),
                System.currentTimeMillis());
    }

    /// Returns the memory of this node's transactional ids and its largest owners, as of the last
    /// few seconds. An owner's amount includes only the shards in which it is among the largest.
    public ResourceUsage usage() {
        var shards = shardUsage;
        return ResourceUsage.sum(
                TransactionShard.RESOURCE,
                Math.max(
                        settings.shardLimit().baseBytes(),
                        shards.stream().mapToLong(ResourceUsage::limitBytes).sum()),
                shards);
    }

    /// Returns the usage of the shard that holds the most, as of the last few seconds. An owner can
    /// be refused there while the total is low.
    public ResourceUsage fullestPartition() {
        var fullest = shardUsage.stream().max(Comparator.comparingLong(ResourceUsage::usedBytes));
        long limitBytes =
                fullest.map(ResourceUsage::limitBytes).orElse(settings.shardLimit().baseBytes());
        return ResourceUsage.sum(PARTITION_RESOURCE, limitBytes, fullest.stream().toList());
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
        long callId = current.pool.nextCallId();
        var request = event.apply(callId);
        var call = new Call(openCalls.get(shard), owner);
        if (!call.tryOpen()) {
            return CompletableFuture.completedFuture(
                    Optional.of(new TransactionResult.Overloaded("waiting requests")));
        }
        current.pool
                .runtimeOf(shard)
                .submitWhenLoaded(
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
        int shard = TransactionalProducerIds.shardOf(message.producerId());
        if (current != null && current.pool.queuedTasks(shard) < MAX_QUEUED_TASKS) {
            current.pool
                    .runtimeOf(shard)
                    .submit(
                            topic -> new TopicIdPartition(topic.topicId(), shard),
                            CoordinatorShard.Effect.NO_CALL,
                            new TransactionEvent.MessageReceived(message),
                            NO_LISTENER);
        }
    }

    /// Runs a query on each shard of this node; see [CoordinatorPool#readAll].
    <T> CompletableFuture<Optional<List<T>>> readAll(
            ResourceOwner owner, Function<TransactionShard, List<T>> query) {
        var current = runningAt(image.get());
        return current == null
                ? CompletableFuture.completedFuture(Optional.of(List.of()))
                : current.pool.readAll(owner, query);
    }

    /// Stops coordinating. Open calls are notified that this node is no longer the coordinator.
    @Override
    public synchronized void close() {
        isClosed = true;
        var current = running;
        if (current != null) {
            current.pool.close();
        }
    }

    /// Sends the messages of one task together. Each coordinator thread has its own.
    private final class Outbox {
        private final CoordinatorEnvironment environment;
        private List<TransactionMessage.ToParticipant> messages = new ArrayList<>();

        Outbox(CoordinatorEnvironment environment) {
            this.environment = environment;
        }

        void onEffect(TransactionEffect effect) {
            switch (effect) {
                case TransactionEffect.Send(var message) -> {
                    if (messages.isEmpty()) {
                        environment.execute(this::send);
                    }
                    messages.add(message);
                }
                case TransactionEffect.Decided decision -> monitor.onDecided(decision);
                case TransactionEffect.Response response ->
                        LOG.warn("Dropped a response without a call: {}", response);
            }
        }

        private void send() {
            var sent = messages;
            messages = new ArrayList<>();
            sender.accept(sent);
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
