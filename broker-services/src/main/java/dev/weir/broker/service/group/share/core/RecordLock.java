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
            Comparator.comparingLong(RecordLock::sequence).thenComparingLong(lock -> lock.timer.id);

    final PartitionDeliveries partition;

    /// The session that has acquired the records, or has last renewed them.
    final LockHolder holder;

    final Status.Acquired status;

    /// See [ShareGroupConfig#isIsolatedAfter].
    final boolean isIsolated;

    private final ShareContext context;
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
        this.context = context;
        this.partition = partition;
        this.holder = holder;
        this.status = status;
        this.isIsolated = isIsolated;
        this.timer = context.timers.create(this::endUnacknowledged);
        int durationMs = context.config.lockDurationMs;
        timer.set(context.nowMs() + durationMs);
        // The holder learns of the lock only after the commit.
        context.host.afterCommit(
                nowMs -> timer.set(records.isEmpty() ? ShareTimers.NEVER : nowMs + durationMs));
        holder.add(this);
    }

    /// Returns the holder's poll that acquired the records, or 0 if it has resumed them.
    long sequence() {
        return status.session().equals(holder.id) ? status.sequence() : 0;
    }

    int size() {
        return records.size();
    }

    long expiryMs() {
        return timer.dueMs();
    }

    void add(UnfinishedRecord record) {
        holder.lockedRecords += records.add(record) ? 1 : 0;
    }

    void remove(UnfinishedRecord record) {
        holder.lockedRecords -= records.remove(record) ? 1 : 0;
        if (records.isEmpty()) {
            timer.cancel();
            holder.remove(this);
        }
    }

    /// Ends a lock that has expired, or whose worker has crashed. Its deliveries have failed,
    /// unless the worker could not reach the group because of its node.
    void endUnacknowledged() {
        if (holder.isInterrupted() || !context.isUnfenced(holder.id.incarnation())) {
            returnRecords();
        } else {
            List.copyOf(records).forEach(record -> partition.abandon(record, holder));
        }
    }

    /// Ends the lock without using a delivery attempt.
    void returnRecords() {
        List.copyOf(records).forEach(partition::returnRecord);
    }

    /// Ends a lock whose records never reached the consumer.
    void undo() {
        for (var record : List.copyOf(records)) {
            partition.undoDelivery(record, 0);
        }
    }
}
