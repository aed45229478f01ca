// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.PartitionLog;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.OpenTransaction;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.replica.KeyHashMemory;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.ReplicaLogView;
import dev.weir.replica.core.produce.KeyWindowBudget;
import dev.weir.replica.core.replication.LogResetPoint;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;

/// Adapts a [PartitionLog] to the read-only [ReplicaLogView] interface that the replica state
/// machine uses.
///
/// Not thread-safe: confined to the partition's mailbox.
record PartitionLogView(PartitionLog log, KeyHashMemory keyHashMemory) implements ReplicaLogView {

    @Override
    public SequenceCheck check(
            long producerId, short producerEpoch, int baseSequence, int recordCount, long nowMs) {
        return log.checkSequence(producerId, producerEpoch, baseSequence, recordCount, nowMs);
    }

    @Override
    public boolean admitProducer(ReplicaEvent.Produce produce) {
        return log.admitProducer(
                ((QueuedProduce) produce.ticket()).writer(),
                produce.batch().producerId(),
                !produce.transactionalId().isEmpty(),
                produce.wallMs());
    }

    @Override
    public KeyWindowBudget keyWindowBudget(ResourceOwner owner) {
        return keyHashMemory.windowBudget(owner);
    }

    @Override
    public TopicIdPartition partition() {
        return log.partition();
    }

    @Override
    public List<OpenTransaction> openTransactions() {
        return log.producers().openTransactions();
    }

    @Override
    public OptionalLong lastOffsetOf(long producerId) {
        return log.producers().lastOffsetOf(producerId);
    }

    @Override
    public long logStartOffset() {
        return log.logStartOffset();
    }

    @Override
    public long purgeOffset() {
        return log.purgeOffset();
    }

    @Override
    public long copiedHighWatermark() {
        return log.copiedHighWatermark();
    }

    @Override
    public int reconciledEpoch() {
        return log.reconciledEpoch();
    }

    @Override
    public boolean isCorrupt() {
        return log.scrub().isCorrupt();
    }

    @Override
    public long lastStableOffset(long highWatermark) {
        return log.lastStableOffset(highWatermark);
    }

    @Override
    public int latestEpoch() {
        return log.latestEpoch();
    }

    @Override
    public LeaderEpochHistory epochs() {
        return log.epochs();
    }

    @Override
    public LogResetPoint resetPoint() {
        var start = log.logStartOffset();
        return new LogResetPoint(
                start,
                ByteBuffer.wrap(log.epochs().truncateFromEnd(start).encode()),
                ByteBuffer.wrap(log.producersAtStart()));
    }
}
