// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Failing;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Totals;
import dev.weir.broker.service.group.share.core.ShareRecord.Status;
import dev.weir.broker.service.group.share.core.ShareResult.RecordState;
import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/// The rules by which a share group acquires, retries and finishes the records of one partition.
///
/// ```
///   available ─▶ acquired ─▶ accepted
///       ▲           ├──────▶ archiving ─▶ dead letter    (rejected, or at the delivery limit)
///       └─ delayed ◀┘                                    (released, or the lock has ended)
/// ```
///
/// A delivery that *fails* uses one of the record's attempts. One that is *returned* does not,
/// because the worker did not fail; see [SessionEnd].
///
/// Not thread-safe.
final class PartitionDeliveries {

    private static final Status.Archiving REJECTED =
            new Status.Archiving("rejected by the consumer");
    private static final Status.Archiving GIVEN_UP =
            new Status.Archiving("given up by an operator");

    final TopicIdPartition id;
    final ReadFailures readFailures;

    private final ShareContext context;
    private final UnfinishedRecords records;
    private final UnrecordedLoss unrecordedLoss;
    private final ShareTimers.Timer delayTimer;
    private long accepted;
    private long redelivered;
    private long deadLettered;
    private long discarded;
    private long removed;
    private long lastRemovalMs;
    private long lastDiscardMs;
    private long chargedBytes;

    /// The lowest offset that a reader has found missing since the last scan. The next scan shows
    /// whether the cause was retention, which is reported, or compaction.
    private long lowestGapOffset = Long.MAX_VALUE;

    PartitionDeliveries(
            ShareContext context,
            ShareRecord.Header header,
            UnfinishedRecords records,
            UnrecordedLoss unrecordedLoss) {
        this.context = context;
        this.id = header.partition();
        this.records = records;
        this.unrecordedLoss = unrecordedLoss;
        readFailures = new ReadFailures(records);
        accepted = header.totals().accepted();
        redelivered = header.totals().redelivered();
        deadLettered = header.totals().deadLettered();
        discarded = header.totals().discarded();
        removed = header.totals().removed();
        lastRemovalMs = header.lastRemovalMs();
        // Release 0.1.0 stores no time, so its discards are reported from when they are first seen.
        boolean isUndated = discarded > 0 && header.lastDiscardMs() == 0;
        lastDiscardMs = isUndated ? context.wallMs() : header.lastDiscardMs();
        delayTimer = context.timers.create(this::endDelays);
    }

    Totals totals() {
        return new Totals(accepted, redelivered, deadLettered, discarded, removed);
    }

    long lastRemovalMs() {
        return lastRemovalMs;
    }

    long lastDiscardMs() {
        return lastDiscardMs;
    }

    /// Visits all unfinished records, whose number the memory budget bounds.
    Failing failing() {
        var offsets =
                records.byOffset.values().stream()
                        .filter(record -> record.state != RecordState.ARCHIVING)
                        .filter(
                                record ->
                                        context.config.isFailingAfter(
                                                record.failures(), record.returns))
                        .mapToLong(record -> record.offset)
                        .summaryStatistics();
        return offsets.getCount() == 0
                ? Failing.NONE
                : new Failing((int) offsets.getCount(), offsets.getMin());
    }

    /// Brings the charge for the records' memory up to date.
    void updateCharge() {
        long bytes = records.heapBytes();
        context.host.chargeRecords(bytes - chargedBytes);
        chargedBytes = bytes;
    }

    /// Restores the stored records below `nextOffset`. Their locks start again.
    void restore(ShareRecord.Page page, long nextOffset, LockHolders holders) {
        var locks = new HashMap<Status.Acquired, RecordLock>();
        for (var range : page.ranges()) {
            var run = range.run();
            boolean isIsolated =
                    context.config.isIsolatedAfter(range.deliveryCount() - 1, range.returns());
            Function<Status.Acquired, RecordLock> newLock =
                    status ->
                            new RecordLock(
                                    context,
                                    this,
                                    holders.use(status.session(), status.memberId()),
                                    status,
                                    isIsolated);
            for (int i = 0; i < run.count() && run.firstOffset() + i < nextOffset; i++) {
                var record = UnfinishedRecord.of(run, i);
                record.deliveryCount = range.deliveryCount();
                record.returns = (byte) range.returns();
                records.add(record);
                switch (range.status()) {
                    case Status.Waiting _ -> {}
                    case Status.Acquired status ->
                            records.makeAcquired(record, locks.computeIfAbsent(status, newLock));
                    case Status.Delayed status -> delay(record, status);
                    case Status.Archiving status -> records.makeArchiving(record, status);
                }
            }
        }
    }

    /// Returns whether the session must wait for an operator; see [LossHold]. A gRPC session never
    /// does, because its acknowledgements name their delivery.
    boolean isOnHoldFor(LockHolder holder) {
        return holder.id.isKafka()
                && (unrecordedLoss.exists() || LossHold.appliesTo(id, context.host.image()));
    }

    /// Returns whether the session's next record would be one that is delivered alone.
    boolean hasIsolatedRecordFor(LockHolder holder) {
        return !records.isolated.isEmpty() && !holder.holdsIsolatedRecord();
    }

    /// Returns whether records are available that are delivered together.
    boolean hasOrdinaryRecord() {
        return !records.ordinary.isEmpty();
    }

    /// Locks the lowest available records that the allowance covers, or a single isolated one.
    List<UnfinishedRecord> acquire(
            LockHolder holder,
            Status.Acquired status,
            PollAllowance allowance,
            boolean isIsolated) {
        var selected =
                isIsolated
                        ? allowance.takeOnly(records.isolated.first())
                        : allowance.take(records.ordinary, records.freeLocks());
        if (!selected.isEmpty()) {
            var lock = new RecordLock(context, this, holder, status, isIsolated);
            for (var record : selected) {
                redelivered += record.deliveryCount > 0 ? 1 : 0;
                record.deliveryCount++;
                records.makeAcquired(record, lock);
            }
        }
        return selected;
    }

    /// Has the records of a refused acknowledgement delivered again, without counting a delivery.
    void takeBack(Acknowledgement acknowledgement) {
        records.between(acknowledgement.firstOffset(), acknowledgement.lastOffset())
                .forEach(record -> undoDelivery(record, 0));
    }

    /// Returns whether the session holds the named delivery of every record in the range, and the
    /// group permits the action. The work is bounded by the number of records that it holds.
    boolean permits(LockHolder holder, Acknowledgement acknowledgement) {
        long offset = acknowledgement.firstOffset();
        int count = acknowledgement.deliveryCount();
        for (var record : records.byOffset.tailMap(offset, true).values()) {
            var lock = record.lock;
            if (record.offset != offset
                    || lock == null
                    || !acknowledgement.matches(lock.status, holder.id)
                    || (count != 0 && count != record.deliveryCount)) {
                return false;
            }
            if (offset == acknowledgement.lastOffset()) {
                return acknowledgement.type() != Acknowledgement.Type.RENEW
                        || context.config.allowsRenewal()
                        || !lock.holder.equals(holder);
            }
            offset++;
        }
        return false;
    }

    /// Applies an acknowledgement that [#permits] has approved.
    void acknowledge(LockHolder holder, Acknowledgement acknowledgement) {
        var range = records.between(acknowledgement.firstOffset(), acknowledgement.lastOffset());
        int delayMs = acknowledgement.delayMs();
        switch (acknowledgement.type()) {
            case ACCEPT -> {
                range.forEach(records::finish);
                accepted += range.size();
            }
            case RELEASE -> range.forEach(record -> release(record, holder, delayMs));
            case REJECT -> reject(range, acknowledgement.reason());
            case RENEW -> renew(holder, range);
            case GAP -> {
                range.forEach(records::finish);
                removed += range.size();
                lowestGapOffset = Math.min(lowestGapOffset, acknowledgement.firstOffset());
            }
            case UNDELIVERED ->
                    range.forEach(
                            record ->
                                    undoDelivery(
                                            record,
                                            readFailures.onUndelivered(record, acknowledgement)));
        }
    }

    private void reject(List<UnfinishedRecord> range, String reason) {
        range.forEach(readFailures::onDelivered);
        var given = new Status.Archiving(reason);
        boolean isUsable =
                !reason.isEmpty()
                        && range.size() * ShareSizes.ofReason(given)
                                <= context.host.freeRecordBytes();
        range.forEach(record -> archive(record, isUsable ? given : REJECTED));
        updateCharge();
    }

    /// The new locks still name the polls that delivered the records, so nothing is written.
    ///
    /// If the renewal comes from another session, the holder therefore changes only in memory. A
    /// new coordinator attributes the lock to the first session until the next renewal.
    private void renew(LockHolder holder, List<UnfinishedRecord> range) {
        range.forEach(readFailures::onDelivered);
        RecordLock renewed = null;
        for (var record : range) {
            var old = Objects.requireNonNull(record.lock);
            if (renewed == null || !renewed.status.equals(old.status)) {
                renewed = new RecordLock(context, this, holder, old.status, old.isIsolated);
            }
            records.makeAcquired(record, renewed);
        }
        updateCharge();
    }

    /// Ends a delivery whose lock has ended without an acknowledgement.
    void abandon(UnfinishedRecord record, LockHolder holder) {
        release(record, holder, Acknowledgement.DEFAULT_DELAY);
    }

    /// Ends a delivery that the consumer may have received, but that has not failed.
    void returnRecord(UnfinishedRecord record) {
        record.returns = (byte) Math.min(record.returns + 1, Byte.MAX_VALUE);
        undoDelivery(record, context.config.returnDelayMs(record.returns));
    }

    /// Treats a record as rejected, if it is unfinished and not archiving yet.
    void giveUp(long offset) {
        var record = records.byOffset.get(offset);
        if (record != null && record.state != RecordState.ARCHIVING) {
            archive(record, GIVEN_UP);
            scheduleEndOfDelay();
        }
    }

    /// Ends a failed delivery, whether by a release, a lock timeout or the end of the session.
    ///
    /// @param delayMs may be [Acknowledgement#DEFAULT_DELAY]
    private void release(UnfinishedRecord record, LockHolder holder, int delayMs) {
        readFailures.onDelivered(record);
        int limit = context.config.deliveryLimit;
        if (record.deliveryCount >= limit) {
            archive(record, atLimit(limit));
        } else if (delayMs == Acknowledgement.DEFAULT_DELAY) {
            retry(record, context.config.retryDelayMs(record.deliveryCount, holder.id.isKafka()));
        } else {
            retry(record, delayMs);
        }
    }

    private static Status.Archiving atLimit(int limit) {
        return new Status.Archiving("the delivery limit of " + limit + " was reached");
    }

    /// Takes back an acquired record that the consumer has not received.
    void undoDelivery(UnfinishedRecord record, int delayMs) {
        record.deliveryCount--;
        if (record.deliveryCount > 0 && redelivered > 0) {
            redelivered--;
        }
        retry(record, delayMs);
    }

    private void retry(UnfinishedRecord record, int delayMs) {
        if (delayMs > 0) {
            delay(record, new Status.Delayed(context.wallMs() + delayMs, delayMs));
        } else {
            records.makeWaiting(record);
        }
    }

    private void delay(UnfinishedRecord record, Status.Delayed status) {
        // The end may have been computed by a coordinator with another clock.
        long remainingMs = Math.clamp(status.endWallMs() - context.wallMs(), 0, status.lengthMs());
        records.makeDelayed(record, status, context.nowMs() + remainingMs);
        scheduleEndOfDelay();
    }

    private void endDelays() {
        while (!records.delayed.isEmpty() && records.delayed.first().dueMs <= context.nowMs()) {
            records.makeWaiting(records.delayed.first());
        }
        scheduleEndOfDelay();
    }

    private void scheduleEndOfDelay() {
        delayTimer.set(
                records.delayed.isEmpty() ? ShareTimers.NEVER : records.delayed.first().dueMs);
    }

    private void archive(UnfinishedRecord record, Status.Archiving status) {
        records.makeArchiving(record, status);
        discardWithoutDeadLetterTopic();
    }

    /// Finishes the archiving records if there is no topic to copy them to. The default delivery
    /// limit ends with the dead-letter topic, so the records that had reached it are retried.
    void discardWithoutDeadLetterTopic() {
        while (!context.config.hasDeadLetterTopic && !records.archiving.isEmpty()) {
            var record = records.archiving.first();
            if (context.config.deliveryLimit == ShareGroupConfig.NO_LIMIT
                    && record.status.equals(atLimit(ShareGroupConfig.DEFAULT_LIMIT))) {
                records.makeWaiting(record);
            } else {
                records.finish(record);
                discarded++;
                lastDiscardMs = context.wallMs();
            }
        }
    }

    void onDeadLetterCommitted(long offset) {
        var record = records.byOffset.get(offset);
        if (record != null && record.state == RecordState.ARCHIVING) {
            records.finish(record);
            deadLettered++;
        }
    }

    /// Drops the records that retention has deleted. Acquired records can still be acknowledged,
    /// and archiving ones still get a dead letter.
    ///
    /// @param unscanned the number of offsets that were deleted before the group examined them
    void removeBelow(long logStartOffset, long unscanned) {
        var deleted =
                records.between(0, logStartOffset - 1).stream()
                        .filter(record -> record.state != RecordState.ACQUIRED)
                        .filter(record -> record.state != RecordState.ARCHIVING)
                        .toList();
        remove(deleted);
        removed += unscanned;
        if (unscanned > 0 || lowestGapOffset < logStartOffset) {
            lastRemovalMs = context.wallMs();
        }
        lowestGapOffset = Long.MAX_VALUE;
    }

    /// Drops the records at and above an offset, whatever their state.
    void removeFrom(long offset) {
        remove(records.between(offset, Long.MAX_VALUE));
    }

    private void remove(List<UnfinishedRecord> deleted) {
        if (!deleted.isEmpty()) {
            deleted.forEach(records::finish);
            removed += deleted.size();
            lastRemovalMs = context.wallMs();
            scheduleEndOfDelay();
        }
    }
}
