// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.CoordinatorResponseListener;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

/// A node in [GroupSimulation] that stands in for `GroupCoordinator`. It receives metadata with a
/// delay, and coordinates the groups while its image shows it as the leader of the offsets
/// partition.
final class SimCoordinatorNode implements SimulationEngine.Process {

    private static final int TICK_MS = 100;

    /// The interval between checks for expired offsets.
    private static final int EXPIRY_MS = 1_000;

    private final GroupSimulation simulation;
    private final SimulationEngine engine;
    private final int id;
    private long runId;
    private long startCount;
    private long pausedUntilMs;
    private long metadataBlockedUntilMs;
    private ClusterImage image = ClusterImage.EMPTY;
    private @Nullable SimShardRuntime shardRuntime;
    private boolean isTicking;

    SimCoordinatorNode(GroupSimulation simulation, int id) {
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

    ClusterImage image() {
        return image;
    }

    /// Returns the shard that this node is loading or coordinating, or `null` if it is not the
    /// leader.
    @Nullable SimShardRuntime shardRuntime() {
        return shardRuntime;
    }

    void start() {
        if (runId == 0) {
            runId = ++startCount;
            engine.scheduleOn(this, EXPIRY_MS, "expiry", this::expire);
            deliverImage(simulation.metadata().latest());
        }
    }

    void crash() {
        runId = 0;
        image = ClusterImage.EMPTY;
        pausedUntilMs = 0;
        metadataBlockedUntilMs = 0;
        shardRuntime = null;
        isTicking = false;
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
            follow();
        }
    }

    private void follow() {
        var state = SimGroupMetadata.groupsPartition(image);
        boolean isLeader = state.isLedBy(id);
        boolean isCurrent = shardRuntime != null && shardRuntime.epoch() == state.leaderEpoch();
        if (!isLeader || !isCurrent) {
            if (shardRuntime != null) {
                shardRuntime.end();
                shardRuntime = null;
            }
            if (isLeader) {
                shardRuntime = new SimShardRuntime(simulation, this, state.leaderEpoch());
                shardRuntime.start();
            }
        }
        if (shardRuntime != null) {
            shardRuntime.follow(image);
        }
    }

    /// Passes an event to the coordinator, or tells the listener that this node is not the
    /// coordinator.
    void submit(String group, long number, GroupEvent event, CoordinatorResponseListener listener) {
        if (shardRuntime != null && shardRuntime.isCoordinating()) {
            shardRuntime.submit(group, number, event, listener);
            tickLater();
        } else {
            listener.onNotCoordinator();
        }
    }

    private void tickLater() {
        if (!isTicking) {
            isTicking = true;
            engine.scheduleOn(this, TICK_MS, "tick", this::tick);
        }
    }

    private void tick() {
        isTicking = false;
        if (shardRuntime != null && shardRuntime.deadlineMs() <= engine.nowMs()) {
            shardRuntime.tick();
        }
        if (shardRuntime != null && shardRuntime.deadlineMs() < Long.MAX_VALUE) {
            tickLater();
        }
    }

    private void expire() {
        engine.scheduleOn(this, EXPIRY_MS, "expiry", this::expire);
        if (shardRuntime != null) {
            shardRuntime.tick();
        }
    }
}
