// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ControllerErrors;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.foundation.security.AuditEvent;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.coordinator.runtime.CoordinatorPool;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRuntime;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.schema.state.IdAllocator;
import dev.weir.broker.service.schema.state.IdBlock;
import dev.weir.broker.service.schema.state.RegistryChange;
import dev.weir.broker.service.schema.state.RegistryState;
import dev.weir.broker.service.schema.state.SchemaErrors;
import dev.weir.broker.service.schema.state.SchemaRecord;
import dev.weir.broker.service.schema.state.SchemaShard;
import dev.weir.broker.service.schema.state.SchemaShard.Outcome;
import dev.weir.broker.service.schema.wire.SchemaRecordCodec;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.SchemaRegistryConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.watch.ImageListener;

import org.jspecify.annotations.Nullable;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Runs the [SchemaShard] while this node leads `__weir_schemas`, reserves ids for it, and records
/// its changes in the audit log. Its thread is created only once that topic exists.
///
/// Results fail with `NOT_COORDINATOR` if the request had no effect and belongs on another node.
/// Thread-safe; never blocks.
final class SchemaCoordinator implements SchemaStore, ImageListener, AutoCloseable {

    static final CoordinatorTopic TOPIC =
            new CoordinatorTopic(
                    TopicNameValidator.SCHEMAS_TOPIC,
                    1,
                    Map.of(
                            // Small segments and short-lived tombstones keep the replay short.
                            ConfigKeys.SEGMENT_BYTES.name(), Integer.toString(4 << 20),
                            ConfigKeys.DELETE_RETENTION_MS.name(),
                                    Long.toString(Duration.ofHours(1).toMillis()),
                            // Records with a lost schema cannot be decoded.
                            ConfigKeys.DURABILITY.name(), ConfigKeys.FSYNC));

    private static final Duration RESERVATION_TIMEOUT = Duration.ofSeconds(5);

    /// The shard has no timeouts, so the runtime's periodic tick can be rare.
    private static final long SWEEP_INTERVAL_MS = 3_600_000;

    private final SchemaRegistry.Dependencies node;
    private final SchemaRegistryMonitor monitor;
    private final long startedMs;
    private final AtomicLong lastShardId = new AtomicLong();

    /// Each owner has one change at the shard, so the owners take turns.
    private final SchemaTaskLimiter writes = new SchemaTaskLimiter(1);

    private volatile @Nullable
            CoordinatorPool<SchemaShard, SchemaShard.Event, SchemaShard.Response, SchemaRecord>
            pool;

    @GuardedBy("this")
    private CompletableFuture<Optional<Outcome>> reservation =
            CompletableFuture.completedFuture(Optional.empty());

    @GuardedBy("this")
    private boolean isClosed;

    SchemaCoordinator(SchemaRegistry.Dependencies node, SchemaRegistryMonitor monitor) {
        this.node = node;
        this.monitor = monitor;
        startedMs = node.leaders().clock().monotonicMs();
    }

    static Optional<TopicImage> findTopic(ClusterImage image) {
        return TOPIC.find(image);
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        var running = pool;
        if (running != null) {
            running.onSnapshot(image);
        } else if (findTopic(image).isPresent()) {
            start();
        }
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        onSnapshot(image);
    }

    private synchronized void start() {
        if (pool == null && !isClosed) {
            var allocator =
                    new IdAllocator(
                            () -> node.leaders().clock().monotonicMs() - startedMs,
                            new SecureRandom());
            var definition =
                    new CoordinatorRuntime.Definition<
                            SchemaShard, SchemaShard.Response, SchemaRecord>(
                            TOPIC,
                            new SchemaRecordCodec(),
                            (id, epoch) ->
                                    new SchemaShard(
                                            lastShardId.incrementAndGet(),
                                            id,
                                            epoch,
                                            node::maxBytes,
                                            new HeapReservation(node.heap()),
                                            node.shardLimit().baseBytes(),
                                            allocator),
                            _ -> {},
                            SWEEP_INTERVAL_MS);
            var started =
                    new CoordinatorPool<
                            SchemaShard, SchemaShard.Event, SchemaShard.Response, SchemaRecord>(
                            node.nodeId(),
                            "schema-registry",
                            1,
                            node.threads(),
                            _ -> definition,
                            this::sample);
            pool = started;
            monitor.registerLimit();
            started.onSnapshot(node.metadata().image());
        }
    }

    private void sample() {
        var _ =
                requireNonNull(pool)
                        .readLoaded(SchemaShard::state)
                        .thenAccept(
                                states ->
                                        monitor.onSample(
                                                states.isEmpty()
                                                        ? RegistryState.EMPTY
                                                        : states.getFirst()));
    }

    @Override
    public CompletableFuture<View> read(RequestContext caller) {
        var topic = findTopic(node.metadata().image()).orElse(null);
        if (topic == null || !topic.partitions().getFirst().isLedBy(node.nodeId())) {
            return CompletableFuture.failedFuture(notCoordinator());
        }
        int epoch = topic.partitions().getFirst().leaderEpoch();
        return node.barrier()
                .confirmLeadership(partitionOf(topic), epoch)
                .thenCompose(isLeader -> read(caller.owner(), epoch, isLeader));
    }

    private CompletableFuture<View> read(ResourceOwner owner, int epoch, boolean isLeader) {
        return submit(owner, new SchemaShard.Read())
                .thenApply(
                        outcome -> {
                            if (outcome.orElse(null) instanceof SchemaShard.Snapshot snapshot
                                    && snapshot.leaderEpoch() == epoch
                                    && leaderEpoch() == epoch) {
                                return new View(snapshot.state(), isLeader, snapshot.isComplete());
                            }
                            throw notCoordinator();
                        });
    }

    @Override
    public <T> CompletableFuture<T> write(RequestContext caller, RegistryChange<T> change) {
        return writes.submit(
                caller.owner(),
                node.remainingMs(caller),
                () -> new WriteAttempt<>(caller, change).start());
    }

    /// One submission of a change. It keeps the shard's decision until the outcome is known.
    private final class WriteAttempt<T> implements RegistryChange<T> {
        private final RequestContext caller;
        private final RegistryChange<T> change;
        private volatile @Nullable Accepted<T> accepted;

        WriteAttempt(RequestContext caller, RegistryChange<T> change) {
            this.caller = caller;
            this.change = change;
        }

        CompletableFuture<T> start() {
            var owner = caller.owner().withoutClientId();
            return submit(owner, new SchemaShard.Write(this, owner))
                    .thenCompose(outcome -> onOutcome(outcome.orElseGet(this::interrupted)));
        }

        @Override
        public Decision<T> decide(RegistryState state, IdBlock ids) {
            node.requireTimeLeft(caller);
            var decision = change.decide(state, ids);
            if (decision instanceof Accepted<T> result) {
                accepted = result;
            }
            return decision;
        }

        private Outcome interrupted() {
            var failure = accepted == null ? notCoordinator() : SchemaErrors.outcomeUnknown();
            return new SchemaShard.Failed(failure.error());
        }

        private CompletableFuture<T> onOutcome(Outcome outcome) {
            if (outcome instanceof SchemaShard.Reservation needed) {
                return reserve(needed).thenCompose(_ -> start());
            }
            if (outcome instanceof SchemaShard.Failed(var error)) {
                if (error.reason() == ErrorReason.CHANGE_OUTCOME_UNKNOWN) {
                    audit("the outcome is unknown");
                }
                throw new ApiException(error);
            }
            audit("");
            return CompletableFuture.completedFuture(requireNonNull(accepted).response());
        }

        private void audit(String cause) {
            var decision = requireNonNull(accepted);
            if (!decision.records().isEmpty()) {
                monitor.onChanged();
                node.audit()
                        .record(
                                new AuditEvent(
                                        AuditEvent.Type.SCHEMA_CHANGED,
                                        caller.principal().name(),
                                        caller.host(),
                                        caller.protocol(),
                                        decision.action(),
                                        cause));
            }
        }
    }

    /// Tries to reserve a block, unless an attempt is in progress. Completes when the changes that
    /// need ids should be evaluated again.
    private synchronized CompletableFuture<Optional<Outcome>> reserve(
            SchemaShard.Reservation needed) {
        if (reservation.isDone()) {
            reservation =
                    node.metadata()
                            .gateway()
                            .submit(
                                    SchemaRegistryConfig.reservation(
                                            needed.block().lastId(),
                                            needed.block().originSeconds()),
                                    RESERVATION_TIMEOUT)
                            .thenCompose(outcome -> onReserved(needed, outcome))
                            .toCompletableFuture()
                            .orTimeout(2 * RESERVATION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }
        return reservation;
    }

    private CompletionStage<Optional<Outcome>> onReserved(
            SchemaShard.Reservation needed, CommandOutcome outcome) {
        return switch (outcome) {
            case CommandOutcome.Committed _ -> submit(ResourceOwner.SYSTEM, needed);
            // This node has missed a reservation.
            case CommandOutcome.Rejected(var rejection, long offset)
                    when rejection.code() == CommandRejection.Code.INVALID_CONFIG ->
                    node.metadata().imageAtLeast(offset).thenApply(_ -> Optional.empty());
            default ->
                    throw SchemaErrors.unavailable(
                            "it cannot reserve ids: "
                                    + ControllerErrors.ofIdempotent(outcome).message());
        };
    }

    /// Returns the shard's response, or empty if this node is not or no longer the coordinator.
    private CompletableFuture<Optional<Outcome>> submit(
            ResourceOwner owner, SchemaShard.Request request) {
        var running = pool;
        if (running == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        var result = new CompletableFuture<Optional<Outcome>>();
        var listener =
                new CoordinatorListener<SchemaShard.Response>() {
                    @Override
                    public void onEffect(SchemaShard.Response response) {
                        result.complete(Optional.of(response.outcome()));
                    }

                    @Override
                    public void onNotCoordinator() {
                        result.complete(Optional.empty());
                    }
                };
        long callId = running.nextCallId();
        running.runtimeOf(0)
                .submitWhenLoaded(
                        owner,
                        SchemaCoordinator::partitionOf,
                        callId,
                        new SchemaShard.Event(callId, request),
                        listener);
        return result;
    }

    private static TopicIdPartition partitionOf(TopicImage topic) {
        return new TopicIdPartition(topic.topicId(), 0);
    }

    private int leaderEpoch() {
        return findTopic(node.metadata().image())
                .map(topic -> topic.partitions().getFirst().leaderEpoch())
                .orElse(-1);
    }

    private ApiException notCoordinator() {
        return new ApiException(
                ApiError.of(
                                ErrorReason.NOT_COORDINATOR,
                                "node "
                                        + node.nodeId()
                                        + " is not its coordinator, or is loading the schemas;"
                                        + " retry")
                        .with("epoch", leaderEpoch()));
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        var running = pool;
        if (running != null) {
            running.close();
        }
    }
}
