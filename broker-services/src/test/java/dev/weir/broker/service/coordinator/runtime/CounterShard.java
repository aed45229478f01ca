// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// A minimal coordinator state machine for testing the coordinator runtime. It keeps one counter
/// for each partition.
final class CounterShard implements CoordinatorShard<CounterShard.Add, CounterShard.Total, Long> {

    static final CoordinatorRecordCodec<Long> CODEC =
            new CoordinatorRecordCodec<>() {
                @Override
                public byte[] key(Long total) {
                    return new byte[] {1};
                }

                @Override
                public byte[] value(Long total, long metadataOffset) {
                    return ByteBuffer.allocate(16).putLong(total).putLong(metadataOffset).array();
                }

                @Override
                public Stored<Long> decode(ByteBuffer key, @Nullable ByteBuffer value) {
                    var bytes = Objects.requireNonNull(value).duplicate();
                    return new Stored<>(bytes.getLong(), bytes.getLong());
                }
            };

    /// The amount that reads the counter and writes it again, as an optional record.
    static final long CONFIRMED_READ = Long.MAX_VALUE;

    /// Adds to the counter. 0 only reads it, and a negative amount makes the shard throw.
    record Add(long callId, long amount, boolean isStream) {}

    record Total(long recipient, long total, boolean isFinal) implements Effect {}

    private record Changes(List<Long> records, List<Total> effects, boolean areRecordsOptional)
            implements Result<Total, Long> {

        Changes() {
            this(new ArrayList<>(), new ArrayList<>(), false);
        }

        @Override
        public List<Total> onCommitted(CoordinatorTimestamp time) {
            return effects;
        }
    }

    /// The time after the load at which the counter is reset, or 0 for never.
    private final long resetAfterMs;

    private Changes pending = new Changes();
    private long total;
    private long deadlineMs = Long.MAX_VALUE;
    private int closeCount;

    CounterShard(long resetAfterMs) {
        this.resetAfterMs = resetAfterMs;
    }

    long total() {
        return total;
    }

    int closeCount() {
        return closeCount;
    }

    @Override
    public void replay(Long record) {
        total = record;
    }

    @Override
    public void onLoaded(ClusterImage image, CoordinatorTimestamp time) {
        deadlineMs = resetAfterMs > 0 ? time.nowMs() + resetAfterMs : Long.MAX_VALUE;
    }

    @Override
    public void handle(Add add, CoordinatorTimestamp time) {
        if (add.amount() == CONFIRMED_READ) {
            pending =
                    new Changes(
                            List.of(total), List.of(new Total(add.callId(), total, true)), true);
            return;
        }
        total += add.amount();
        if (add.amount() < 0) {
            throw new IllegalArgumentException("injected");
        } else if (add.amount() > 0) {
            pending.records().add(total);
        }
        pending.effects().add(new Total(add.callId(), total, !add.isStream()));
    }

    @Override
    public boolean isDisconnect(Add add) {
        return false;
    }

    @Override
    public void onMetadataChanged(ClusterImage image, CoordinatorTimestamp time) {}

    @Override
    public void tick(CoordinatorTimestamp time) {
        if (time.nowMs() >= deadlineMs) {
            deadlineMs = Long.MAX_VALUE;
            total = 0;
            pending.records().add(total);
            pending.effects().add(new Total(Effect.NO_CALL, total, true));
        }
    }

    @Override
    public long deadlineMs() {
        return deadlineMs;
    }

    @Override
    public Result<Total, Long> drain(CoordinatorTimestamp time) {
        var changes = pending;
        pending = new Changes();
        return changes;
    }

    /// The counter stands for the size of the shard.
    @Override
    public long usedBytes() {
        return total;
    }

    @Override
    public void close() {
        closeCount++;
    }
}
