// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupShard;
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
final class LedShard {

    private static final Logger LOG = LoggerFactory.getLogger(LedShard.class);

    private enum Stage {
        READING,
        COORDINATING,
        ENDED
    }

    private final int leaderEpoch;
    private final Partition partition;
    private final MetadataSource metadata;
    private final ScheduledExecutorService thread;
    private final Supplier<GroupTime> clock;
    private final Runnable onDue;
    private final GroupShard groups;
    private final GroupLog log;
    private final Map<Long, GroupListener> listeners = new HashMap<>();
    private Stage stage = Stage.READING;
    private long metadataOffset;

    /// @param leaderEpoch in which this node leads the partition
    /// @param onDue called when it ended by itself, and when times of members have begun
    LedShard(
            Partition partition,
            int leaderEpoch,
            MetadataSource metadata,
            GroupShard groups,
            ScheduledExecutorService thread,
            Supplier<GroupTime> clock,
            Runnable onDue) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.metadata = metadata;
        this.thread = thread;
        this.clock = clock;
        this.onDue = onDue;
        this.groups = groups;
        this.log = new GroupLog(partition, leaderEpoch, thread, this::lost);
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    /// Whether another shard has to take its place, if this node still leads.
    boolean hasEnded() {
        return stage == Stage.ENDED;
    }

    /// Whether it left something in the log whose outcome nobody knows yet.
    boolean isAppending() {
        return log.isAppending();
    }

    boolean isCoordinating() {
        return stage == Stage.COORDINATING;
    }

    void start() {
        log.read(
                stored -> {
                    groups.replay(stored.record());
                    metadataOffset = Math.max(metadataOffset, stored.metadataOffset());
                },
                this::awaitMetadata);
    }

    /// What the records name and the image lacks must be deleted, not unheard of.
    private void awaitMetadata() {
        metadata.imageAtLeast(metadataOffset)
                .thenAccept(image -> thread.execute(() -> coordinate(image)));
    }

    private void coordinate(ClusterImage image) {
        if (stage == Stage.READING) {
            stage = Stage.COORDINATING;
            LOG.debug("coordinating groups of {} in epoch {}", partition.id(), leaderEpoch);
            metadataOffset = image.offset();
            carryOut(() -> groups.begin(image, clock.get()));
        }
    }

    /// @param number of the stream or call, which hears what comes of it
    void submit(String group, long number, GroupEvent event, GroupListener listener) {
        // So that a topic that its node knows is none that was deleted.
        follow(metadata.image());
        if (isEnd(event)) {
            listeners.remove(number);
        } else {
            listeners.put(number, listener);
        }
        carryOut(() -> groups.on(group, event, clock.get()));
    }

    /// Whether nobody is there any more who could hear an answer.
    private static boolean isEnd(GroupEvent event) {
        return event instanceof GroupEvent.Disconnected
                || event instanceof GroupEvent.Classic(ClassicEvent.HungUp _);
    }

    void follow(ClusterImage image) {
        if (stage == Stage.COORDINATING && image.offset() > metadataOffset) {
            metadataOffset = image.offset();
            carryOut(() -> groups.topicsChanged(image, clock.get()));
        }
    }

    void tick() {
        if (stage == Stage.COORDINATING) {
            carryOut(() -> groups.tick(clock.get()));
        }
    }

    long deadlineMs() {
        return stage == Stage.COORDINATING ? groups.deadlineMs() : Long.MAX_VALUE;
    }

    List<GroupSnapshot> snapshots() {
        return groups.groups();
    }

    private void carryOut(Supplier<GroupShard.Output> decision) {
        try {
            carryOut(decision.get());
        } catch (RuntimeException defect) {
            // What was decided halfway must not be built upon: the log is read again.
            LOG.error("groups of {} are in disorder", partition.id(), defect);
            lost("a defect");
        }
    }

    private void carryOut(GroupShard.Output output) {
        for (var effect : output.effects()) {
            var listener =
                    isLast(effect) ? listeners.remove(effect.to()) : listeners.get(effect.to());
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
                        if (stage == Stage.COORDINATING) {
                            carryOut(() -> groups.committed(clock.get()));
                            onDue.run();
                        }
                    });
        }
    }

    private static boolean isLast(GroupEffect effect) {
        return switch (effect) {
            case GroupEffect.Assigned _, GroupEffect.CommitAnswered _ -> false;
            case GroupEffect.StreamEnded _, GroupEffect.Departed _, GroupEffect.Answer _ -> true;
        };
    }

    private void lost(String why) {
        if (stage != Stage.ENDED) {
            LOG.atInfo()
                    .addKeyValue("partition", partition.id())
                    .addKeyValue("epoch", leaderEpoch)
                    .addKeyValue("cause", why)
                    .log("Groups are no longer coordinated here");
            end();
            onDue.run();
        }
    }

    /// Somebody else coordinates from now on, or this node does anew.
    void end() {
        stage = Stage.ENDED;
        log.close();
        groups.close();
        var orphans = List.copyOf(listeners.values());
        listeners.clear();
        orphans.forEach(GroupListener::onMoved);
    }
}
