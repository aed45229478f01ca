// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.broker.group.core.CoordinatorTimestamp;
import dev.weir.broker.group.core.GroupCoordinatorShard;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/// Runs the coordinator state machine of one `__consumer_offsets` partition for one leader epoch.
/// It loads the groups from the log, then processes their events, appends the resulting records and
/// delivers the responses until leadership ends.
///
/// Not thread-safe: used only on the coordinator thread.
final class ShardRuntime {

    private static final Logger LOG = LoggerFactory.getLogger(ShardRuntime.class);

    private enum State {
        LOADING,
        ACTIVE,
        CLOSED
    }

    private final int leaderEpoch;
    private final Partition partition;
    private final MetadataSource metadata;
    private final ScheduledExecutorService executor;
    private final Supplier<CoordinatorTimestamp> clock;
    private final Runnable requestTick;
    private final GroupCoordinatorShard shard;
    private final OffsetsPartitionLog log;
    private final Map<Long, CoordinatorResponseListener> listeners = new HashMap<>();
    private State state = State.LOADING;
    private long metadataOffset;

    /// @param leaderEpoch the epoch in which this node leads the partition
    /// @param requestTick called when the shard closes after a failure, and when a commit may have
    ///   started member timeouts
    ShardRuntime(
            Partition partition,
            int leaderEpoch,
            MetadataSource metadata,
            GroupCoordinatorShard shard,
            ScheduledExecutorService executor,
            Supplier<CoordinatorTimestamp> clock,
            Runnable requestTick) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.metadata = metadata;
        this.executor = executor;
        this.clock = clock;
        this.requestTick = requestTick;
        this.shard = shard;
        this.log = new OffsetsPartitionLog(partition, leaderEpoch, executor, this::onFailure);
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    /// Returns whether the shard is closed and must be replaced if this node is still the leader.
    boolean isClosed() {
        return state == State.CLOSED;
    }

    /// Returns whether one of this shard's appends is in flight or has an unknown outcome.
    boolean isAppending() {
        return log.isAppending();
    }

    boolean isActive() {
        return state == State.ACTIVE;
    }

    void start() {
        log.read(
                stored -> {
                    shard.replay(stored.record());
                    metadataOffset = Math.max(metadataOffset, stored.metadataOffset());
                },
                this::awaitMetadata);
    }

    /// Waits until the metadata image is at least as new as the replayed records, so that a topic
    /// missing from the image is known to be deleted.
    private void awaitMetadata() {
        metadata.imageAtLeast(metadataOffset)
                .thenAccept(image -> executor.execute(() -> activate(image)));
    }

    private void activate(ClusterImage image) {
        if (state == State.LOADING) {
            state = State.ACTIVE;
            LOG.debug(
                    "Coordinating the groups of {} in leader epoch {}",
                    partition.id(),
                    leaderEpoch);
            metadataOffset = image.offset();
            apply(() -> shard.onLoaded(image, clock.get()));
        }
    }

    /// @param callId the id of the stream or call whose listener receives the effects
    void submit(String group, long callId, GroupEvent event, CoordinatorResponseListener listener) {
        // Apply the latest image first, so that a topic that this node already knows is not
        // mistaken for a deleted one.
        onImage(metadata.image());
        if (isDisconnect(event)) {
            listeners.remove(callId);
        } else {
            listeners.put(callId, listener);
        }
        apply(() -> shard.handle(group, event, clock.get()));
    }

    /// Returns whether the event means that no client is left to receive a response.
    private static boolean isDisconnect(GroupEvent event) {
        return event instanceof GroupEvent.Disconnected
                || event instanceof GroupEvent.Classic(ClassicRequest.ConnectionClosed _);
    }

    void onImage(ClusterImage image) {
        if (state == State.ACTIVE && image.offset() > metadataOffset) {
            metadataOffset = image.offset();
            apply(() -> shard.onMetadataChanged(image, clock.get()));
        }
    }

    void tick() {
        if (state == State.ACTIVE) {
            apply(() -> shard.tick(clock.get()));
        }
    }

    long deadlineMs() {
        return state == State.ACTIVE ? shard.deadlineMs() : Long.MAX_VALUE;
    }

    List<GroupSnapshot> snapshots() {
        return shard.groups();
    }

    private void apply(Supplier<GroupCoordinatorShard.Output> decision) {
        try {
            apply(decision.get());
        } catch (RuntimeException e) {
            // The state may be partially updated, so discard it and reload it from the log.
            LOG.error(
                    "Unexpected error in the group coordinator for {}; reloading its groups from"
                            + " the log",
                    partition.id(),
                    e);
            onFailure("internal error");
        }
    }

    private void apply(GroupCoordinatorShard.Output output) {
        for (var effect : output.effects()) {
            var listener =
                    isFinalEffect(effect)
                            ? listeners.remove(effect.recipient())
                            : listeners.get(effect.recipient());
            if (listener != null) {
                listener.onEffect(effect);
            }
        }
        if (!output.records().isEmpty()) {
            log.append(
                    output.records(),
                    metadataOffset,
                    clock.get().wallMs(),
                    () -> {
                        if (state == State.ACTIVE) {
                            apply(() -> shard.onCommitted(clock.get()));
                            requestTick.run();
                        }
                    });
        }
    }

    private static boolean isFinalEffect(GroupEffect effect) {
        return switch (effect) {
            case GroupEffect.Assigned _, GroupEffect.StreamCommitResponse _ -> false;
            case GroupEffect.StreamEnded _, GroupEffect.MemberLeft _, GroupEffect.Response _ ->
                    true;
        };
    }

    private void onFailure(String cause) {
        if (state != State.CLOSED) {
            LOG.atInfo()
                    .addKeyValue("partition", partition.id())
                    .addKeyValue("epoch", leaderEpoch)
                    .addKeyValue("cause", cause)
                    .log("Stopped coordinating the groups of this partition");
            close();
            requestTick.run();
        }
    }

    /// Stops coordinating and notifies all listeners. Another node, or a new shard on this node,
    /// takes over.
    void close() {
        state = State.CLOSED;
        log.close();
        shard.close();
        var pending = List.copyOf(listeners.values());
        listeners.clear();
        pending.forEach(CoordinatorResponseListener::onNotCoordinator);
    }
}
