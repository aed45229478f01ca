// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/// Runs the state machine ([CoordinatorShard]) of one partition of a coordinator's topic for one
/// leader epoch. It replays the log, then processes events, appends the resulting records and
/// delivers the responses and other effects until it is closed.
///
/// A shard's state is never rolled back. After an append has failed for good, the shard is
/// discarded and a new one is loaded. If the failed append may still commit, a replay could miss
/// its records, so the reload waits for the next leader epoch.
///
/// Not thread-safe: used only on the coordinator thread.
final class ShardRuntime<
                S extends CoordinatorShard<E, F, R>, E, F extends CoordinatorShard.Effect, R>
        implements CoordinatorLog.Owner<R> {

    private static final Logger LOG = LoggerFactory.getLogger(ShardRuntime.class);

    /// The minimum interval between loads that end in an exception, which is likely to recur.
    private static final long RELOAD_INTERVAL_MS = 1_000;

    /// The interval between attempts to load a shard that does not fit the heap.
    static final long OVERSIZED_RELOAD_INTERVAL_MS = 30_000;

    /// Smaller changes of the shard's size are not passed to the limiter, which all threads share.
    private static final long SIZE_STEP_BYTES = 16 << 10;

    private enum State {
        REPLAYING,
        /// Waiting until the metadata image is at least as new as the replayed records, so that a
        /// topic missing from the image is known to be deleted.
        AWAITING_METADATA,
        ACTIVE,
        CLOSED
    }

    private final CoordinatorEnvironment environment;
    private final TopicIdPartition id;
    private final int leaderEpoch;
    private final Runnable requestTick;
    private final Consumer<F> sender;
    private final S shard;
    private final CoordinatorLog<R> log;
    private final long startedAtMs;
    private final Map<Long, CoordinatorListener<F>> listeners = new HashMap<>();
    private final String topicName;
    private final CoordinatorRuntime.Shared shared;
    private final DiskReserveShare ampleDiskShare = new DiskReserveShare();

    /// The share that the shard charges, and the lock under which it runs.
    private DiskReserveShare diskShare = ampleDiskShare;

    private long countedBytes;
    private State state = State.REPLAYING;
    private long metadataOffset;
    private long reloadAtMs = Long.MIN_VALUE;

    /// The result whose records are being appended. At most one append is in flight.
    private CoordinatorShard.@Nullable Result<F, R> inFlight;

    /// @param leaderEpoch the epoch in which this node leads the partition
    /// @param requestTick called when the shard has failed or may have a new deadline
    ShardRuntime(
            CoordinatorRuntime.Definition<S, F, R> definition,
            CoordinatorEnvironment environment,
            CoordinatorRuntime.Shared shared,
            Partition partition,
            int leaderEpoch,
            Runnable requestTick) {
        this.topicName = definition.topic().name();
        this.shared = shared;
        this.environment = environment;
        this.id = partition.id();
        this.leaderEpoch = leaderEpoch;
        this.requestTick = requestTick;
        this.sender = definition.sender();
        this.shard = definition.shards().create(id, leaderEpoch);
        this.startedAtMs = environment.now().nowMs();
        this.log =
                new CoordinatorLog<>(partition, leaderEpoch, definition.codec(), environment, this);
    }

    S shard() {
        return shard;
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    boolean isActive() {
        return state == State.ACTIVE;
    }

    boolean isClosed() {
        return state == State.CLOSED;
    }

    /// Returns whether the shard has failed and a new one may replace it in the same leader epoch.
    boolean mayReload() {
        return isClosed() && !log.isAppending() && environment.now().nowMs() >= reloadAtMs;
    }

    void start() {
        runUnlessClosed(log::replay);
    }

    @Override
    public void onRecord(CoordinatorRecordCodec.Stored<R> stored) {
        if (isClosed()) {
            return;
        }
        shard.replay(stored.record());
        metadataOffset = Math.max(metadataOffset, stored.metadataOffset());
        countSizeOrUnload();
    }

    /// Unloads the shard if the node has no memory for its growth. That can happen only while the
    /// node's shards together exceed the coordinators' share of the heap.
    private void countSizeOrUnload() {
        long changeBytes = shard.usedBytes() - countedBytes;
        if (isClosed() || Math.abs(changeBytes) < SIZE_STEP_BYTES) {
            return;
        }
        var limiter = shared.loadLimiter();
        if (isActive() ? limiter.tryAdd(changeBytes) : limiter.tryLoad(changeBytes)) {
            countedBytes += changeBytes;
        } else {
            limiter.reportRefusal(id, topicName);
            reloadAtMs = environment.now().nowMs() + OVERSIZED_RELOAD_INTERVAL_MS;
            onFailure("its state does not fit the heap; increase WEIR_HEAP");
        }
    }

    @Override
    public void onReplayed(int lastEpoch) {
        if (isClosed()) {
            return;
        }
        shared.loadLimiter().clearRefusal(id);
        shard.onReplayed(lastEpoch);
        state = State.AWAITING_METADATA;
        applyLatestImage();
    }

    void applyLatestImage() {
        var image = environment.image();
        if (state == State.AWAITING_METADATA && image.offset() >= metadataOffset) {
            LOG.debug("Coordinating {} in leader epoch {}", id, leaderEpoch);
            state = State.ACTIVE;
            metadataOffset = image.offset();
            decide(time -> shard.onLoaded(image, time));
            requestTick.run();
        } else if (isActive() && image.offset() > metadataOffset) {
            metadataOffset = image.offset();
            decide(time -> shard.onMetadataChanged(image, time));
            requestTick.run();
        }
    }

    /// @param callId the id of the stream or call whose listener receives the effects
    void submit(long callId, E event, CoordinatorListener<F> listener) {
        if (shard.isDisconnect(event)) {
            listeners.remove(callId);
        } else {
            listeners.put(callId, listener);
        }
        diskShare =
                shared.diskShares().find(log.diskHeadroom(), environment).orElse(ampleDiskShare);
        shard.setDiskShare(diskShare);
        decide(time -> shard.handle(event, time));
        requestTick.run();
    }

    /// Passes a message from another node to a shard that is still loading.
    void onEventWhileLoading(E event) {
        runUnlessClosed(
                () -> {
                    shard.onEventWhileLoading(event, environment.image(), environment.now());
                    shard.takeImmediateEffects().forEach(this::deliver);
                });
    }

    void tick() {
        if (isActive()) {
            decide(shard::tick);
        }
    }

    long deadlineMs() {
        return isActive() ? shard.deadlineMs() : Long.MAX_VALUE;
    }

    private void decide(Consumer<CoordinatorTimestamp> input) {
        runUnlessClosed(
                () -> {
                    var time = environment.now();
                    var share = diskShare;
                    synchronized (share) {
                        input.accept(time);
                    }
                    shard.takeImmediateEffects().forEach(this::deliver);
                    if (inFlight == null) {
                        drain(time);
                    }
                    countSizeOrUnload();
                });
    }

    private void drain(CoordinatorTimestamp time) {
        CoordinatorShard.Result<F, R> result;
        var share = diskShare;
        synchronized (share) {
            result = shard.drain(time);
        }
        var records = result.records();
        if (records.isEmpty()) {
            result.onCommitted(time).forEach(this::deliver);
        } else {
            inFlight = result;
            log.append(records, result.areRecordsOptional(), metadataOffset, time.wallMs());
        }
    }

    @Override
    public void onCommitted() {
        var committed = Objects.requireNonNull(inFlight);
        inFlight = null;
        decide(time -> committed.onCommitted(time).forEach(this::deliver));
        requestTick.run();
    }

    @Override
    public void onRefused(int committedCount) {
        Objects.requireNonNull(inFlight).onRefused(committedCount);
        onCommitted();
    }

    private void deliver(F effect) {
        var listener = listeners.get(effect.recipient());
        if (effect.recipient() == CoordinatorShard.Effect.NO_CALL) {
            sender.accept(effect);
        } else if (listener != null && effect.isFinal()) {
            listeners.remove(effect.recipient());
            if (!tryRun(() -> listener.onEffect(effect))) {
                tryRun(listener::onNotCoordinator);
            }
        } else if (listener != null) {
            // An exception reloads the shard, which would otherwise rely on an effect that is lost.
            listener.onEffect(effect);
        }
    }

    @Override
    public void runUnlessClosed(Runnable task) {
        if (!isClosed() && !tryRun(task)) {
            // The state may be partially updated, so discard it and reload it from the log.
            reloadAtMs = startedAtMs + RELOAD_INTERVAL_MS;
            onFailure("internal error");
        }
    }

    private boolean tryRun(Runnable task) {
        try {
            task.run();
            return true;
        } catch (RuntimeException e) {
            LOG.error("Unexpected error in the coordinator of {}", id, e);
            return false;
        }
    }

    @Override
    public void onFailure(String cause) {
        LOG.atInfo()
                .addKeyValue("partition", id)
                .addKeyValue("epoch", leaderEpoch)
                .addKeyValue("cause", cause)
                .log("Stopped coordinating this partition");
        close();
        requestTick.run();
    }

    /// Stops coordinating and notifies all listeners. Another node, or a new shard on this node,
    /// takes over. Idempotent.
    void close() {
        if (!isClosed()) {
            state = State.CLOSED;
            tryRun(shard::close);
            var _ = shared.loadLimiter().tryAdd(-countedBytes);
            listeners.values().forEach(listener -> tryRun(listener::onNotCoordinator));
            listeners.clear();
        }
    }
}
