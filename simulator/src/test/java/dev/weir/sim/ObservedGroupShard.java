// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.broker.service.group.core.GroupCoordinatorShard;
import dev.weir.broker.service.group.core.GroupCoordinatorShard.Input;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupMemoryBudget;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/// Runs the real state machine of the group coordinator ([GroupCoordinatorShard]) in a simulation,
/// with hooks that let the simulation check its behavior. If the state machine throws an exception,
/// the simulation fails. The coordinator runtime would otherwise hide the exception by reloading
/// the state machine.
abstract class ObservedGroupShard
        implements CoordinatorShard<Input, GroupEffect, GroupStateRecord> {

    private final GroupCoordinatorShard shard;

    ObservedGroupShard(GroupCoordinatorSettings settings) {
        this(settings, new GroupMemoryBudget(Long.MAX_VALUE), new UUID(0, 0));
    }

    ObservedGroupShard(
            GroupCoordinatorSettings settings, GroupMemoryBudget memory, UUID offsetsTopicId) {
        shard =
                new GroupCoordinatorShard(
                        settings, memory, new TopicIdPartition(offsetsTopicId, 0), 0);
    }

    final List<ShareGroupSnapshot> shareGroups() {
        return shard.shareGroups(_ -> true, group -> group);
    }

    final List<GroupSnapshot> groups() {
        return shard.groups();
    }

    void afterReplay() {}

    void afterLoad() {}

    void afterEvent(GroupEvent event) {}

    void afterTick() {}

    /// Called for the image with which the shard is loaded, and for each later one.
    void afterMetadata(ClusterImage image) {}

    void afterClose() {}

    /// Called when the shard has been drained; `records` may be empty.
    void afterDrain(List<GroupStateRecord> records) {}

    /// Called when the runtime considers `records` committed; they may be empty.
    void beforeEffects(List<GroupStateRecord> records) {}

    @Override
    public final void replay(GroupStateRecord record) {
        run(() -> shard.replay(record));
    }

    @Override
    public final void onReplayed(int lastEpoch) {
        shard.onReplayed(lastEpoch);
    }

    @Override
    public final void onLoaded(ClusterImage image, CoordinatorTimestamp time) {
        run(this::afterReplay);
        run(() -> shard.onLoaded(image, time));
        run(() -> afterMetadata(image));
        run(this::afterLoad);
    }

    @Override
    public final void handle(Input input, CoordinatorTimestamp time) {
        run(() -> shard.handle(input, time));
        run(() -> afterEvent(input.event()));
    }

    @Override
    public final boolean isDisconnect(Input input) {
        return shard.isDisconnect(input);
    }

    @Override
    public final void onMetadataChanged(ClusterImage image, CoordinatorTimestamp time) {
        run(() -> shard.onMetadataChanged(image, time));
        run(() -> afterMetadata(image));
    }

    @Override
    public final void tick(CoordinatorTimestamp time) {
        run(() -> shard.tick(time));
        run(this::afterTick);
    }

    @Override
    public final long deadlineMs() {
        return shard.deadlineMs();
    }

    @Override
    public final void setDiskShare(DiskReserveShare share) {
        shard.setDiskShare(share);
    }

    @Override
    public final List<GroupEffect> takeImmediateEffects() {
        return get(shard::takeImmediateEffects);
    }

    @Override
    public final Result<GroupEffect, GroupStateRecord> drain(CoordinatorTimestamp time) {
        var result = get(() -> shard.drain(time));
        var records = result.records();
        run(() -> afterDrain(records));
        return new Result<>() {
            @Override
            public List<GroupStateRecord> records() {
                return records;
            }

            @Override
            public List<GroupEffect> onCommitted(CoordinatorTimestamp committedAt) {
                run(() -> beforeEffects(records));
                return get(() -> result.onCommitted(committedAt));
            }
        };
    }

    @Override
    public final void close() {
        run(shard::close);
        run(this::afterClose);
    }

    private static void run(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException e) {
            throw new InvariantViolation("BROKEN", e.toString(), e);
        }
    }

    private static <T> T get(Supplier<T> call) {
        try {
            return call.get();
        } catch (RuntimeException e) {
            throw new InvariantViolation("BROKEN", e.toString(), e);
        }
    }
}
