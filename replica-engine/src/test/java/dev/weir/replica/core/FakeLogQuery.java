// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.OpenTransaction;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.replica.core.produce.KeyWindowBudget;
import dev.weir.replica.core.replication.LogResetPoint;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;

/// A [ReplicaLogView] for tests that has a start offset, leader epochs and producer state, but no
/// records.
final class FakeLogQuery implements ReplicaLogView {

    private final ProducerStates producers;
    long startOffset;
    long purgeOffset;
    boolean isCorrupt;
    KeyWindowBudget keyWindowBudget = KeyWindowBudget.UNLIMITED;

    /// Whether the state of any producer may have been dropped to save memory.
    boolean mayHaveDroppedProducers;

    /// The first offset of an open transaction.
    long firstOpenOffset = Long.MAX_VALUE;

    /// Is added to the last stable offset, to simulate a bug in the log.
    long stableOffsetError;

    OptionalLong lastProducerOffset = OptionalLong.empty();
    List<OpenTransaction> openTransactions = List.of();

    LeaderEpochHistory epochs = LeaderEpochHistory.empty();

    FakeLogQuery(RecoveredLogState log, ProducerStates producers) {
        this.producers = producers;
        startOffset = log.logStartOffset();
        if (log.latestEpoch() >= 0) {
            epochs = epochs.assign(log.latestEpoch(), startOffset);
        }
    }

    @Override
    public SequenceCheck check(
            long producerId, short producerEpoch, int baseSequence, int recordCount, long nowMs) {
        if (mayHaveDroppedProducers) {
            return new SequenceCheck.Unverifiable();
        }
        return producers.check(producerId, producerEpoch, baseSequence, recordCount, nowMs);
    }

    @Override
    public TopicIdPartition partition() {
        return new TopicIdPartition(new UUID(1, 1), 0);
    }

    @Override
    public List<OpenTransaction> openTransactions() {
        return openTransactions;
    }

    @Override
    public OptionalLong lastOffsetOf(long producerId) {
        return lastProducerOffset;
    }

    @Override
    public KeyWindowBudget keyWindowBudget(ResourceOwner owner) {
        return keyWindowBudget;
    }

    @Override
    public long logStartOffset() {
        return startOffset;
    }

    @Override
    public long purgeOffset() {
        return purgeOffset;
    }

    @Override
    public boolean isCorrupt() {
        return isCorrupt;
    }

    @Override
    public long lastStableOffset(long highWatermark) {
        return Math.min(highWatermark, firstOpenOffset) + stableOffsetError;
    }

    @Override
    public int latestEpoch() {
        return epochs.latestEpoch().orElse(-1);
    }

    @Override
    public LeaderEpochHistory epochs() {
        return epochs;
    }

    @Override
    public LogResetPoint resetPoint() {
        return new LogResetPoint(
                startOffset,
                ByteBuffer.wrap(epochs.truncateFromEnd(startOffset).encode()),
                ByteBuffer.wrap(new byte[] {1}));
    }
}
