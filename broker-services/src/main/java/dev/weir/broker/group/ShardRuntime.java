// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.broker.group.core.GroupCoordinatorShard;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.core.GroupTime;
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

/// The groups of one partition, for the leader epoch in which this node leads it: first read from
/// the log, then coordinated, until the leadership ends.
///
/// **Threading:** the coordinators' thread.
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
    private final Supplier<GroupTime> clock;
    private final Runnable requestTick;
    private final GroupCoordinatorShard shard;
    private final GroupLog log;
    private final Map<Long, GroupListener> listeners = new HashMap<>();
    private State state = State.LOADING;
    private long metadataOffset;

    /// @param leaderEpoch in which this node leads the partition
    /// @param requestTick called when it ended by itself, and when times of members have begun
    ShardRuntime(
            Partition partition,
            int leaderEpoch,
            MetadataSource metadata,
            GroupCoordinatorShard shard,
            ScheduledExecutorService executor,
            Supplier<GroupTime> clock,
            Runnable requestTick) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.metadata = metadata;
        this.executor = executor;
        this.clock = clock;
        this.requestTick = requestTick;
        this.shard = shard;
        this.log = new GroupLog(partition, leaderEpoch, executor, this::onFailure);
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    /// Whether another shard has to take its place, if this node still leads.
    boolean isClosed() {
        return state == State.CLOSED;
    }

    /// Whether it left something in the log whose outcome nobody knows yet.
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

    /// What the records name and the image lacks must be deleted, not unheard of.
    private void awaitMetadata() {
        metadata.imageAtLeast(metadataOffset)
                .thenAccept(image -> executor.execute(() -> activate(image)));
    }

    private void activate(ClusterImage image) {
        if (state == State.LOADING) {
            state = State.ACTIVE;
            LOG.debug("coordinating groups of {} in epoch {}", partition.id(), leaderEpoch);
            metadataOffset = image.offset();
            apply(() -> shard.onLoaded(image, clock.get()));
        }
    }

    /// @param callId of the stream or call, which hears what comes of it
    void submit(String group, long callId, GroupEvent event, GroupListener listener) {
        // So that a topic that its node knows is none that was deleted.
        onImage(metadata.image());
        if (isDisconnect(event)) {
            listeners.remove(callId);
        } else {
            listeners.put(callId, listener);
        }
        apply(() -> shard.handle(group, event, clock.get()));
    }

    /// Whether nobody is there any more who could hear an answer.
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
            // What was decided halfway must not be built upon: the log is read again.
            LOG.error("groups of {} are in disorder", partition.id(), e);
            onFailure("a defect");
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
                    .log("Groups are no longer coordinated here");
            close();
            requestTick.run();
        }
    }

    /// Somebody else coordinates from now on, or this node does anew.
    void close() {
        state = State.CLOSED;
        log.close();
        shard.close();
        var pending = List.copyOf(listeners.values());
        listeners.clear();
        pending.forEach(GroupListener::onNotCoordinator);
    }
}
