// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.replica.core.LogQuery;
import dev.weir.replica.core.LogResetPoint;

import java.nio.ByteBuffer;

/// Adapts a [PartitionLog] to the read-only [LogQuery] interface that the replica state machine
/// uses.
///
/// Not thread-safe: confined to the partition's mailbox.
record PartitionLogQuery(PartitionLog log) implements LogQuery {

    @Override
    public SequenceCheck check(
            long producerId, short producerEpoch, int baseSequence, int recordCount, long nowMs) {
        return log.checkSequence(producerId, producerEpoch, baseSequence, recordCount, nowMs);
    }

    @Override
    public long logStartOffset() {
        return log.logStartOffset();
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
