// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupMemory;
import dev.weir.broker.group.core.GroupSettings;
import dev.weir.broker.group.core.GroupShard;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.core.GroupTime;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.Subscription;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.turns.NamedThreads;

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

/// Coordinates the groups whose partition of [GroupTopic] this node leads.
///
/// **Threading:** any thread may call; everything is done, and every listener called, on one thread
/// of its own. Groups need little of it: their members' records go another way.
///
/// **Bound:** its queue holds what streams and calls have under way, which their owners bound.
public final class GroupCoordinators implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GroupCoordinators.class);

    /// The longest pause between two checks for timeouts. A known deadline shortens it.
    private static final long TICK_MS = 100;

    /// How often offsets are looked through for those that nobody came back for.
    private static final long EXPIRY_MS = 10 * 60 * 1000L;

    private final int nodeId;
    private final MetadataSource metadata;
    private final PartitionRegistry partitions;
    private final GroupSettings settings;
    private final GroupMemory memory;
    private final BooleanSupplier mayExpire;
    private final ScheduledThreadPoolExecutor thread;
    private final Map<Integer, LedShard> shards = new HashMap<>();
    private final AtomicLong lastNumber = new AtomicLong();
    private final AtomicBoolean isImageNew = new AtomicBoolean();
    private final Subscription subscription;
    private boolean isTicking;

    /// Begins to follow the metadata.
    ///
    /// @param nodeId this node
    /// @param partitions the node's replicas
    /// @param memory bounds the groups of all partitions together
    /// @param mayExpire whether the node's wall clock may decide that something is old
    public GroupCoordinators(
            int nodeId,
            MetadataSource metadata,
            PartitionRegistry partitions,
            GroupSettings settings,
            GroupMemory memory,
            BooleanSupplier mayExpire) {
        this.memory = memory;
        this.mayExpire = mayExpire;
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.partitions = partitions;
        this.settings = settings;
        thread =
                new ScheduledThreadPoolExecutor(
                        1, new NamedThreads("groups"), new ThreadPoolExecutor.DiscardPolicy());
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        var _ =
                thread.scheduleWithFixedDelay(
                        () -> execute(() -> shards.values().forEach(LedShard::tick)),
                        EXPIRY_MS,
                        EXPIRY_MS,
                        TimeUnit.MILLISECONDS);
        subscription = metadata.subscribe(new Follower());
    }

    /// Gives a stream or call its number.
    public long newNumber() {
        return lastNumber.incrementAndGet();
    }

    /// Tells a group's coordinator of an event.
    ///
    /// @param event made for the number of the stream or call
    /// @param listener hears all that comes of it, and of later events with the same number; or
    ///   that this node does not coordinate the group
    public void submit(String group, long number, GroupEvent event, GroupListener listener) {
        execute(
                () -> {
                    var shard =
                            GroupTopic.in(metadata.image())
                                    .map(topic -> GroupTopic.partitionOf(group, topic))
                                    .map(partition -> shards.get(partition.partition()))
                                    .filter(LedShard::isCoordinating);
                    if (shard.isPresent()) {
                        shard.get().submit(group, number, event, listener);
                        tickLater();
                    } else {
                        listener.onMoved();
                    }
                });
    }

    /// All groups whose partition this node leads; empty while it still reads some of them.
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
        var partitions = GroupTopic.partitions(metadata.image());
        for (int i = 0; i < partitions.size(); i++) {
            var shard = shards.get(i);
            boolean isCoordinated = shard != null && shard.isCoordinating();
            if (partitions.get(i).isLedBy(nodeId) != isCoordinated) {
                return false;
            }
        }
        return true;
    }

    /// Ends all coordination here. Streams hear that their group has moved.
    @Override
    public void close() {
        subscription.close();
        execute(() -> shards.values().forEach(LedShard::end));
        thread.shutdown();
    }

    private void execute(Runnable task) {
        thread.execute(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        LOG.error("a coordinator of groups failed", e);
                    }
                });
    }

    private void follow() {
        isImageNew.set(false);
        var image = metadata.image();
        GroupTopic.in(image)
                .ifPresent(
                        topic -> {
                            for (int i = 0; i < topic.partitions().size(); i++) {
                                lead(new TopicIdPartition(topic.topicId(), i), image);
                            }
                        });
        shards.values().forEach(shard -> shard.follow(image));
    }

    private void lead(TopicIdPartition id, ClusterImage image) {
        var state =
                image.topics().topic(id.topicId()).orElseThrow().partitions().get(id.partition());
        var shard = shards.get(id.partition());
        boolean isLed = state.isLedBy(nodeId);
        boolean isCurrent =
                shard != null && !shard.hasEnded() && shard.leaderEpoch() == state.leaderEpoch();
        if (isLed && isCurrent) {
            return;
        }
        if (shard != null) {
            if (!shard.hasEnded()) {
                shard.end();
            }
            if (shard.isAppending() && shard.leaderEpoch() == state.leaderEpoch()) {
                tickLater();
                return;
            }
            shards.remove(id.partition());
        }
        if (isLed) {
            partitions
                    .find(id)
                    .ifPresentOrElse(
                            replica -> {
                                var next =
                                        new LedShard(
                                                replica,
                                                state.leaderEpoch(),
                                                metadata,
                                                new GroupShard(settings, memory),
                                                thread,
                                                this::now,
                                                this::tickLater);
                                shards.put(id.partition(), next);
                                next.start();
                            },
                            this::tickLater);
        }
    }

    private void tickLater() {
        tickIn(TICK_MS);
    }

    private void tickIn(long delayMs) {
        if (!isTicking) {
            isTicking = true;
            var _ = thread.schedule(() -> execute(this::tick), delayMs, TimeUnit.MILLISECONDS);
        }
    }

    private void tick() {
        isTicking = false;
        long nowMs = now().nowMs();
        for (var shard : List.copyOf(shards.values())) {
            if (shard.deadlineMs() <= nowMs) {
                shard.tick();
            }
        }
        follow();
        long deadlineMs =
                shards.values().stream()
                        .mapToLong(LedShard::deadlineMs)
                        .min()
                        .orElse(Long.MAX_VALUE);
        if (deadlineMs < Long.MAX_VALUE) {
            tickIn(deadlineMs > nowMs ? Math.min(TICK_MS, deadlineMs - nowMs) : TICK_MS);
        }
    }

    private GroupTime now() {
        return new GroupTime(
                // Members cannot be heard while this process is paused.
                PauseDetector.instance().runningMs(),
                System.currentTimeMillis(),
                mayExpire.getAsBoolean());
    }

    /// Follows the newest image only, however many come at once.
    private final class Follower implements ImageListener {

        @Override
        public void onSnapshot(ClusterImage image) {
            changed();
        }

        @Override
        public void onDelta(ClusterImage image, ImageDelta delta) {
            changed();
        }

        private void changed() {
            if (isImageNew.compareAndSet(false, true)) {
                execute(GroupCoordinators.this::follow);
            }
        }
    }
}
