// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A group's committed offset for one partition, and the offsets that open transactions have sent
/// for it. Immutable.
///
/// **Invariant:** as in Kafka, the offset that was *sent* last wins, not counting the offsets of
/// open or aborted transactions. For example, a transaction sends offset 5, a consumer then commits
/// offset 8 outside any transaction, and finally the transaction commits. The committed offset
/// remains 8.
///
/// @param pending the offsets of open transactions, at most one for each producer, in the order in
///   which they were sent
record PartitionOffsets(@Nullable CommittedOffset committed, List<PendingOffset> pending) {

    /// Returns the highest offset that the group has committed or sent in an open transaction. It
    /// is negative if the group has no committed position.
    long position() {
        if (committed == null || !committed.isPosition()) {
            return -1;
        }
        long position = committed.offset();
        for (var each : pending) {
            position = Math.max(position, each.offset().offset());
        }
        return position;
    }

    SkippedRange skipped() {
        return committed == null ? SkippedRange.NONE : committed.skipped();
    }

    /// Replaces the skipped range, unless there is no committed offset.
    PartitionOffsets withSkipped(SkippedRange range) {
        return committed == null
                ? this
                : new PartitionOffsets(committed.withSkipped(range), pending);
    }

    /// Returns the state after a commit outside a transaction.
    PartitionOffsets withCommitted(CommittedOffset offset) {
        return new PartitionOffsets(
                offset.withSkipped(skipped()),
                pending.isEmpty()
                        ? pending
                        : pending.stream().map(PendingOffset::superseded).toList());
    }

    /// Returns the state after a transaction has sent an offset, which replaces its earlier one.
    PartitionOffsets withPending(PendingOffset offset) {
        var next = new ArrayList<>(pending);
        next.removeIf(each -> each.producerId() == offset.producerId());
        next.add(offset);
        return new PartitionOffsets(committed, next);
    }

    /// Returns the state after the end of a transaction that has a pending offset. A commit starts
    /// the retention again, even if its offset is superseded.
    PartitionOffsets withOutcome(long producerId, boolean isCommit, long wallMs) {
        int index = indexOf(producerId);
        var next = new ArrayList<>(pending);
        var ended = next.remove(index);
        if (!isCommit) {
            return new PartitionOffsets(committed, next);
        }
        next.subList(0, index).replaceAll(PendingOffset::superseded);
        var offset = ended.isSuperseded() && committed != null ? committed : ended.offset();
        return new PartitionOffsets(offset.committedAt(wallMs).withSkipped(skipped()), next);
    }

    boolean hasPending(long producerId) {
        return indexOf(producerId) >= 0;
    }

    private int indexOf(long producerId) {
        for (int i = 0; i < pending.size(); i++) {
            if (pending.get(i).producerId() == producerId) {
                return i;
            }
        }
        return -1;
    }

    /// Returns the record that stores this state.
    GroupStateRecord toRecord(String group, TopicIdPartition partition) {
        if (!pending.isEmpty()) {
            return new GroupStateRecord.PendingOffsetSaved(
                    group, partition, Optional.ofNullable(committed), List.copyOf(pending));
        }
        return committed == null
                ? new GroupStateRecord.OffsetRemoved(group, partition)
                : new GroupStateRecord.OffsetSaved(group, partition, committed);
    }
}
