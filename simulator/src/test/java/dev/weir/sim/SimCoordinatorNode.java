// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.CoordinatorEnvironment;
import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRuntime;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.group.core.GroupCoordinatorShard.Input;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.wire.GroupStateRecordCodec;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.Optional;

/// A node in a [CoordinatorSimulation]. It is the environment of a real [CoordinatorRuntime], and
/// receives metadata with a delay.
final class SimCoordinatorNode implements SimulationEngine.Process, CoordinatorEnvironment {

    /// The interval between checks for expired offsets.
    private static final int EXPIRY_MS = 1_000;

    private final CoordinatorSimulation simulation;
    private final SimulationEngine engine;
    private final int id;
    private long runId;
    private long startCount;
    private long pausedUntilMs;
    private long metadataBlockedUntilMs;
    private ClusterImage image = ClusterImage.EMPTY;

    /// The runtime of the current run, or of the last one while the node is down.
    private @Nullable CoordinatorRuntime<ObservedGroupShard, Input, GroupEffect, GroupStateRecord>
            runtime;

    SimCoordinatorNode(CoordinatorSimulation simulation, int id) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.id = id;
    }

    int id() {
        return id;
    }

    @Override
    public long runId() {
        return runId;
    }

    @Override
    public long pausedUntilMs() {
        return pausedUntilMs;
    }

    @Override
    public void run(Runnable task) {
        task.run();
    }

    boolean isUp() {
        return runId > 0;
    }

    @Override
    public void schedule(long delayMs, Runnable task) {
        engine.scheduleOn(this, delayMs, "coordinator task", task);
    }

    @Override
    public CoordinatorTimestamp now() {
        return new CoordinatorTimestamp(engine.nowMs(), simulation.wallMs());
    }

    @Override
    public ClusterImage image() {
        return image;
    }

    @Override
    public Optional<Partition> replica(TopicIdPartition partition) {
        return Optional.of(new SimOffsetsReplica(partition, simulation.log(), this));
    }

    void start() {
        if (runId == 0) {
            runId = ++startCount;
            var definition =
                    new CoordinatorRuntime.Definition<>(
                            GroupCoordinator.OFFSETS_TOPIC,
                            new GroupStateRecordCodec(),
                            (_, leaderEpoch) -> simulation.newShard(leaderEpoch),
                            (GroupEffect effect) -> simulation.onEffectWithoutCall(this, effect),
                            EXPIRY_MS);
            runtime = new CoordinatorRuntime<>(id, definition, this);
            deliverImage(simulation.metadata().latest());
        }
    }

    void crash() {
        runId = 0;
        image = ClusterImage.EMPTY;
        pausedUntilMs = 0;
        metadataBlockedUntilMs = 0;
    }

    void pause(int ms) {
        pausedUntilMs = Math.max(pausedUntilMs, engine.nowMs() + ms);
    }

    /// Withholds metadata updates from this node for `ms` milliseconds.
    void blockMetadata(int ms) {
        metadataBlockedUntilMs = engine.nowMs() + ms;
    }

    void heal() {
        pausedUntilMs = 0;
        metadataBlockedUntilMs = 0;
        engine.resume(this);
        start();
        deliverImage(simulation.metadata().latest());
    }

    /// Schedules the delivery of a metadata image.
    void deliverImage(ClusterImage next) {
        long waitMs = Math.max(0, metadataBlockedUntilMs - engine.nowMs());
        engine.deliverTo(this, waitMs + 1 + engine.nextInt(40), "image", () -> onImage(next));
    }

    private void onImage(ClusterImage next) {
        if (next.offset() > image.offset() && engine.nowMs() >= metadataBlockedUntilMs) {
            image = next;
            Objects.requireNonNull(runtime).onSnapshot(image);
        }
    }

    /// Passes an event to the coordinator, or tells the listener that this node is not the
    /// coordinator.
    void submit(
            String group,
            long number,
            GroupEvent event,
            CoordinatorListener<GroupEffect> listener) {
        Objects.requireNonNull(runtime)
                .submit(
                        topic -> CoordinatorTopic.partitionOf(group, topic),
                        number,
                        new Input(group, event),
                        listener);
    }
}
