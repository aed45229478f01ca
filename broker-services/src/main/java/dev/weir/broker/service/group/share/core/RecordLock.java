// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareRecord.Status;

import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/// Records of one partition that a session has acquired or renewed together, and that therefore
/// time out together. The lock ends when its last record is removed.
///
/// Not thread-safe.
final class RecordLock {

    static final Comparator<RecordLock> BY_SEQUENCE =
            Comparator.<RecordLock>comparingLong(lock -> lock.status.sequence())
                    .thenComparingLong(lock -> lock.timer.id);

    final PartitionDeliveries partition;
    final LockHolder holder;
    final Status.Acquired status;

    /// See [ShareGroupConfig#isIsolatedAfter].
    final boolean isIsolated;

    private final NavigableSet<UnfinishedRecord> records =
            new TreeSet<>(UnfinishedRecord.BY_OFFSET);
    private final ShareTimers.Timer timer;

    /// Starts a lock. The caller must add a record to it.
    RecordLock(
            ShareContext context,
            PartitionDeliveries partition,
            LockHolder holder,
            Status.Acquired status,
            boolean isIsolated) {
        this.partition = partition;
        this.holder = holder;
        this.status = status;
        this.isIsolated = isIsolated;
        this.timer = context.timers.create(this::release);
        int durationMs = context.config.lockDurationMs;
        timer.set(context.nowMs() + durationMs);
        // The holder learns of the lock only after the commit.
        context.host.afterCommit(
                nowMs -> timer.set(records.isEmpty() ? ShareTimers.NEVER : nowMs + durationMs));
        holder.add(this);
    }

    int size() {
        return records.size();
    }

    long expiryMs() {
        return timer.dueMs();
    }

    void add(UnfinishedRecord record) {
        records.add(record);
    }

    void remove(UnfinishedRecord record) {
        records.remove(record);
        if (records.isEmpty()) {
            timer.cancel();
            holder.remove(this);
        }
    }

    /// Ends the lock, and counts the deliveries of its records as failed.
    void release() {
        for (var record : List.copyOf(records)) {
            partition.abandon(record, holder);
        }
    }

    /// Ends a lock whose records never reached the consumer.
    void undo() {
        for (var record : List.copyOf(records)) {
            partition.undoDelivery(record, 0);
        }
    }
}
