// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;

/// Wraps a coordinator's state machine (a shard), and fails the simulation if it throws an
/// exception. The coordinator runtime would otherwise hide the exception by reloading the shard.
record ExceptionCheckingShard<
                S extends CoordinatorShard<E, F, R>, E, F extends CoordinatorShard.Effect, R>(
        S shard) implements CoordinatorShard<E, F, R> {

    @Override
    public void replay(R record) {
        run(() -> shard.replay(record));
    }

    @Override
    public void onReplayed(int lastEpoch) {
        run(() -> shard.onReplayed(lastEpoch));
    }

    @Override
    public void onLoaded(ClusterImage image, CoordinatorTimestamp time) {
        run(() -> shard.onLoaded(image, time));
    }

    @Override
    public void handle(E event, CoordinatorTimestamp time) {
        run(() -> shard.handle(event, time));
    }

    @Override
    public void onEventWhileLoading(E event, ClusterImage image, CoordinatorTimestamp time) {
        run(() -> shard.onEventWhileLoading(event, image, time));
    }

    @Override
    public boolean isDisconnect(E event) {
        return shard.isDisconnect(event);
    }

    @Override
    public void onMetadataChanged(ClusterImage image, CoordinatorTimestamp time) {
        run(() -> shard.onMetadataChanged(image, time));
    }

    @Override
    public void tick(CoordinatorTimestamp time) {
        run(() -> shard.tick(time));
    }

    @Override
    public long deadlineMs() {
        return shard.deadlineMs();
    }

    @Override
    public Result<F, R> drain(CoordinatorTimestamp time) {
        try {
            return shard.drain(time);
        } catch (RuntimeException e) {
            throw new InvariantViolation("BROKEN", e.toString(), e);
        }
    }

    @Override
    public void setDiskShare(DiskReserveShare share) {
        shard.setDiskShare(share);
    }

    @Override
    public List<F> takeImmediateEffects() {
        return shard.takeImmediateEffects();
    }

    @Override
    public void close() {
        run(shard::close);
    }

    private static void run(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            throw new InvariantViolation("BROKEN", e.toString(), e);
        }
    }
}
