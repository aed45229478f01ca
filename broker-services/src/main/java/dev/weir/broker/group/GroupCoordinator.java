// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.core.CoordinatorTimestamp;
import dev.weir.broker.group.core.GroupCoordinatorSettings;
import dev.weir.broker.group.core.GroupCoordinatorShard;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupMemoryBudget;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.replica.storage.PartitionRegistry;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/// Coordinates the consumer groups whose `__consumer_offsets` partition ([OffsetsTopic]) this node
/// leads.
///
/// Thread-safe. All work and all listener calls run on one dedicated thread. One thread is enough
/// because the records that members consume do not pass through it.
///
/// The thread's queue holds only the in-flight events of streams and calls, which their owners
/// bound.
public final class GroupCoordinator implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GroupCoordinator.class);

    /// The longest pause between two checks for timeouts. A known deadline shortens it.
    private static final long TICK_MS = 100;

    /// The interval between scans for expired offsets.
    private static final long EXPIRY_CHECK_INTERVAL_MS = 10 * 60 * 1000L;

    private final int nodeId;
    private final MetadataSource metadata;
    private final PartitionRegistry partitions;
    private final GroupCoordinatorSettings settings;
    private final GroupMemoryBudget memory;
    private final BooleanSupplier mayExpire;
    private final ScheduledThreadPoolExecutor executor;
    private final Map<Integer, ShardRuntime> shards = new HashMap<>();
    private final AtomicLong lastCallId = new AtomicLong();
    private final AtomicBoolean isImagePending = new AtomicBoolean();
    private final ImageSubscription subscription;
    private boolean isTickScheduled;

    /// Creates the coordinator and subscribes to metadata changes.
    ///
    /// @param nodeId this node's id
    /// @param partitions this node's replicas
    /// @param memory the memory budget shared by the groups of all partitions
    /// @param mayExpire whether this node's wall clock is reliable enough to expire offsets
    public GroupCoordinator(
            int nodeId,
            MetadataSource metadata,
            PartitionRegistry partitions,
            GroupCoordinatorSettings settings,
            GroupMemoryBudget memory,
            BooleanSupplier mayExpire) {
        this.memory = memory;
        this.mayExpire = mayExpire;
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.partitions = partitions;
        this.settings = settings;
        executor =
                new ScheduledThreadPoolExecutor(
                        1,
                        new NamedThreadFactory("groups"),
                        new ThreadPoolExecutor.DiscardPolicy());
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        var _ =
                executor.scheduleWithFixedDelay(
                        () -> execute(() -> shards.values().forEach(ShardRuntime::tick)),
                        EXPIRY_CHECK_INTERVAL_MS,
                        EXPIRY_CHECK_INTERVAL_MS,
                        TimeUnit.MILLISECONDS);
        subscription = metadata.subscribe(new MetadataListener());
    }

    /// Returns a new, unique id for a stream or call.
    public long nextCallId() {
        return lastCallId.incrementAndGet();
    }

    /// Submits an event for a group to the coordinator thread.
    ///
    /// @param event an event that carries `callId`
    /// @param listener receives the effects of this event and of later events with the same call
    ///   id, or is notified that this node is not the coordinator
    public void submit(
            String group, long callId, GroupEvent event, CoordinatorResponseListener listener) {
        execute(
                () -> {
                    var shard =
                            OffsetsTopic.find(metadata.image())
                                    .map(topic -> OffsetsTopic.partitionOf(group, topic))
                                    .map(partition -> shards.get(partition.partition()))
                                    .filter(ShardRuntime::isActive);
                    if (shard.isPresent()) {
                        shard.get().submit(group, callId, event, listener);
                        scheduleTick();
                    } else {
                        listener.onNotCoordinator();
                    }
                });
    }

    /// Returns snapshots of all groups that this node coordinates, or empty while some of them are
    /// still loading.
    public CompletableFuture<Optional<List<GroupSnapshot>>> groups() {
        var groups = new CompletableFuture<Optional<List<GroupSnapshot>>>();
        execute(
                () ->
                        groups.complete(
                                isCoordinatingAll()
                                        ? Optional.of(
                                                shards.values().stream()
                                                        .flatMap(
                                                                shard -> shard.snapshots().stream())
                                                        .toList())
                                        : Optional.empty()));
        return groups;
    }

    private boolean isCoordinatingAll() {
        var partitions = OffsetsTopic.partitions(metadata.image());
        for (int i = 0; i < partitions.size(); i++) {
            var shard = shards.get(i);
            boolean isCoordinated = shard != null && shard.isActive();
            if (partitions.get(i).isLedBy(nodeId) != isCoordinated) {
                return false;
            }
        }
        return true;
    }

    /// Stops coordinating all groups. Open streams and calls are notified that this node is no
    /// longer the coordinator.
    @Override
    public void close() {
        subscription.close();
        execute(() -> shards.values().forEach(ShardRuntime::close));
        executor.shutdown();
    }

    private void execute(Runnable task) {
        executor.execute(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        LOG.error("Unexpected error in the group coordinator", e);
                    }
                });
    }

    private void applyLatestImage() {
        isImagePending.set(false);
        var image = metadata.image();
        OffsetsTopic.find(image)
                .ifPresent(
                        topic -> {
                            for (int i = 0; i < topic.partitions().size(); i++) {
                                updateLeadership(new TopicIdPartition(topic.topicId(), i), image);
                            }
                        });
        shards.values().forEach(shard -> shard.onImage(image));
    }

    private void updateLeadership(TopicIdPartition id, ClusterImage image) {
        var state =
                image.topics().topic(id.topicId()).orElseThrow().partitions().get(id.partition());
        var shard = shards.get(id.partition());
        boolean isLeader = state.isLedBy(nodeId);
        boolean isCurrent =
                shard != null && !shard.isClosed() && shard.leaderEpoch() == state.leaderEpoch();
        if (isLeader && isCurrent) {
            return;
        }
        if (shard != null) {
            if (!shard.isClosed()) {
                shard.close();
            }
            if (shard.isAppending() && shard.leaderEpoch() == state.leaderEpoch()) {
                scheduleTick();
                return;
            }
            shards.remove(id.partition());
        }
        if (isLeader) {
            partitions
                    .find(id)
                    .ifPresentOrElse(
                            replica -> {
                                var next =
                                        new ShardRuntime(
                                                replica,
                                                state.leaderEpoch(),
                                                metadata,
                                                new GroupCoordinatorShard(settings, memory),
                                                executor,
                                                this::now,
                                                this::scheduleTick);
                                shards.put(id.partition(), next);
                                next.start();
                            },
                            this::scheduleTick);
        }
    }

    private void scheduleTick() {
        scheduleTickIn(TICK_MS);
    }

    private void scheduleTickIn(long delayMs) {
        if (!isTickScheduled) {
            isTickScheduled = true;
            var _ = executor.schedule(() -> execute(this::tick), delayMs, TimeUnit.MILLISECONDS);
        }
    }

    private void tick() {
        isTickScheduled = false;
        long nowMs = now().nowMs();
        for (var shard : List.copyOf(shards.values())) {
            if (shard.deadlineMs() <= nowMs) {
                shard.tick();
            }
        }
        applyLatestImage();
        long deadlineMs =
                shards.values().stream()
                        .mapToLong(ShardRuntime::deadlineMs)
                        .min()
                        .orElse(Long.MAX_VALUE);
        if (deadlineMs < Long.MAX_VALUE) {
            scheduleTickIn(deadlineMs > nowMs ? Math.min(TICK_MS, deadlineMs - nowMs) : TICK_MS);
        }
    }

    private CoordinatorTimestamp now() {
        return new CoordinatorTimestamp(
                // Exclude process pauses: heartbeats cannot be received during them.
                PauseDetector.instance().runningMs(),
                System.currentTimeMillis(),
                mayExpire.getAsBoolean());
    }

    /// Applies only the latest metadata image, coalescing changes that arrive together.
    private final class MetadataListener implements ImageListener {

        @Override
        public void onSnapshot(ClusterImage image) {
            onImageChanged();
        }

        @Override
        public void onDelta(ClusterImage image, ImageDelta delta) {
            onImageChanged();
        }

        private void onImageChanged() {
            if (isImagePending.compareAndSet(false, true)) {
                execute(GroupCoordinator.this::applyLatestImage);
            }
        }
    }
}
