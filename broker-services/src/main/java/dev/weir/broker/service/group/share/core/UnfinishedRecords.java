// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Counts;
import dev.weir.broker.service.group.share.core.ShareRecord.Status;
import dev.weir.broker.service.group.share.core.ShareResult.RecordState;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;

/// Indexes a share group's unfinished records of one partition by offset, state and key, so that
/// the cost of a poll does not depend on how many there are.
///
/// This class enforces order per key: in an ordered partition, a record is *blocked* instead of
/// available while an earlier record with the same key hash is unfinished.
///
/// Not thread-safe.
final class UnfinishedRecords {

    private static final Comparator<UnfinishedRecord> BY_DUE_TIME =
            Comparator.<UnfinishedRecord>comparingLong(record -> record.dueMs)
                    .thenComparing(UnfinishedRecord.BY_OFFSET);
    private static final Comparator<UnfinishedRecord> BY_KEY =
            Comparator.<UnfinishedRecord>comparingLong(record -> record.keyHash)
                    .thenComparing(UnfinishedRecord.BY_OFFSET);

    // Other classes only read these indexes.
    final NavigableMap<Long, UnfinishedRecord> byOffset = new TreeMap<>();
    final NavigableSet<UnfinishedRecord> delayed = new TreeSet<>(BY_DUE_TIME);
    final NavigableSet<UnfinishedRecord> archiving = new TreeSet<>(UnfinishedRecord.BY_OFFSET);

    /// The available records that may be delivered together.
    final NavigableSet<UnfinishedRecord> ordinary = new TreeSet<>(UnfinishedRecord.BY_OFFSET);

    /// The available records that are delivered alone; see [ShareGroupConfig#isIsolatedAfter]. The
    /// one that has waited longest is first, because lower offsets can return without end.
    final NavigableSet<UnfinishedRecord> isolated = new TreeSet<>(BY_DUE_TIME);

    /// Empty unless the partition is ordered.
    private final NavigableSet<UnfinishedRecord> byKey = new TreeSet<>(BY_KEY);

    private final ShareContext context;
    private final LongConsumer onChanged;
    private boolean isOrdered;
    private int blockedCount;
    private int acquiredCount;
    private long lockAndReasonBytes;

    /// No record at or above this offset has been finished.
    private long finishedEndOffset;

    /// The dropped records below this offset were returned up to [#droppedReturns] times. They get
    /// that count back, so that a record that makes its consumer close is isolated eventually.
    private long returnedEndOffset;

    private byte droppedReturns;

    /// @param onChanged receives the offset of each record whose stored state changes
    UnfinishedRecords(ShareContext context, boolean isOrdered, LongConsumer onChanged) {
        this.context = context;
        this.isOrdered = isOrdered;
        this.onChanged = onChanged;
    }

    int size() {
        return byOffset.size();
    }

    boolean isEmpty() {
        return byOffset.isEmpty();
    }

    int availableCount() {
        return ordinary.size() + isolated.size();
    }

    /// Returns how many more records may be acquired.
    int freeLocks() {
        return Math.max(0, context.config.maxLocks - acquiredCount);
    }

    /// Returns the number of records that wait for their key, a retry or the dead-letter topic.
    int pendingCount() {
        return blockedCount + delayed.size() + archiving.size();
    }

    boolean isAtPendingLimit() {
        return pendingCount() >= context.config.maxPendingRecords;
    }

    Counts counts() {
        return new Counts(
                availableCount(), blockedCount, acquiredCount, delayed.size(), archiving.size());
    }

    /// Returns the heap usage of a record that is not blocked.
    long recordBytes() {
        return ShareSizes.RECORD_BYTES + (isOrdered ? ShareSizes.KEY_BYTES : 0L);
    }

    /// Returns the heap usage beyond the partition's own.
    long heapBytes() {
        long activeCount = (long) size() - pendingCount() - ShareSizes.RESERVED_RECORDS;
        return Math.max(0, pendingBytes() + activeCount * recordBytes()) + lockAndReasonBytes;
    }

    /// Returns the heap usage of the pending records.
    long pendingBytes() {
        return (long) blockedCount * ShareSizes.RECORD_BYTES
                + (pendingCount() - blockedCount) * recordBytes();
    }

    /// Notes that the records were restored from pages. Those do not show whether a missing offset
    /// was finished, so only the records after the last gap count as read ahead.
    void onRestored(long nextOffset) {
        finishedEndOffset = nextOffset;
        for (long offset : byOffset.descendingKeySet()) {
            if (offset != finishedEndOffset - 1) {
                break;
            }
            finishedEndOffset = offset;
        }
    }

    /// Notes that the offsets from `offset` on will be scanned again, because they were truncated.
    void onTruncated(long offset) {
        finishedEndOffset = Math.min(finishedEndOffset, offset);
    }

    /// Returns the records that were only read ahead, by the group or by workers that have returned
    /// them, in ascending order. A scan from the first one would repeat no finished record.
    List<UnfinishedRecord> readAhead() {
        var found = new ArrayList<UnfinishedRecord>();
        for (var record : byOffset.tailMap(finishedEndOffset, true).descendingMap().values()) {
            if (!(record.status instanceof Status.Waiting)
                    || record.deliveryCount > 0
                    || context.config.isIsolatedAfter(0, record.returns)) {
                break;
            }
            found.add(record);
        }
        return found.reversed();
    }

    /// Removes a suffix of [#readAhead] without finishing it.
    void drop(List<UnfinishedRecord> suffix) {
        if (suffix.getFirst().offset >= returnedEndOffset) {
            droppedReturns = 0;
        }
        for (var record : suffix) {
            if (record.returns > 0) {
                droppedReturns = (byte) Math.max(droppedReturns, record.returns);
                returnedEndOffset = Math.max(returnedEndOffset, record.offset + 1);
            }
        }
        long unchangedOffset = finishedEndOffset;
        suffix.reversed().forEach(this::finish);
        finishedEndOffset = unchangedOffset;
    }

    /// Returns a copy of the list of records from `firstOffset` to `lastOffset`, inclusive.
    List<UnfinishedRecord> between(long firstOffset, long lastOffset) {
        var found = new ArrayList<UnfinishedRecord>();
        for (var record : byOffset.tailMap(firstOffset, true).values()) {
            if (record.offset > lastOffset) {
                break;
            }
            found.add(record);
        }
        return found;
    }

    boolean isOrdered() {
        return isOrdered;
    }

    /// Sets the key hashes of the records that a scan has found again. The partition must not be
    /// ordered yet.
    void setKeyHashes(ScanOutcome.Run run) {
        for (var record : between(run.firstOffset(), run.firstOffset() + run.count() - 1)) {
            record.keyHash = run.keyHashes().get((int) (record.offset - run.firstOffset()));
            onChanged.accept(record.offset);
        }
    }

    /// Starts order per key. All records must have their key hashes.
    void startOrdering() {
        isOrdered = true;
        byOffset.values().stream().filter(record -> record.keyHash != 0).forEach(byKey::add);
        onConfigChanged();
    }

    /// Applies the group's current ordering and delivery limit to the waiting records.
    void onConfigChanged() {
        if (!context.config.isOrdered) {
            isOrdered = false;
            byKey.clear();
        }
        for (var record : byOffset.values()) {
            if (record.status instanceof Status.Waiting) {
                makeWaiting(record);
            }
        }
    }

    /// Like [#add], for a record that a scan has found.
    void admit(UnfinishedRecord record) {
        record.returns = record.offset < returnedEndOffset ? droppedReturns : 0;
        add(record);
    }

    /// Adds a waiting record, whose offset must be above all others.
    void add(UnfinishedRecord record) {
        byOffset.put(record.offset, record);
        if (isOrdered && record.keyHash != 0) {
            byKey.add(record);
        }
        makeWaiting(record);
        onChanged.accept(record.offset);
    }

    /// Makes a record available, or blocked if it is not the oldest of its key.
    void makeWaiting(UnfinishedRecord record) {
        var previous = byKey.lower(record);
        if (previous != null && previous.keyHash == record.keyHash) {
            changeState(record, RecordState.BLOCKED, UnfinishedRecord.WAITING);
            blockedCount++;
        } else {
            changeState(record, RecordState.AVAILABLE, UnfinishedRecord.WAITING);
            boolean isAlone = context.config.isIsolatedAfter(record.deliveryCount, record.returns);
            record.dueMs = context.nowMs();
            (isAlone ? isolated : ordinary).add(record);
        }
    }

    void makeAcquired(UnfinishedRecord record, RecordLock lock) {
        changeState(record, RecordState.ACQUIRED, lock.status);
        lockAndReasonBytes += lock.size() == 0 ? ShareSizes.LOCK_BYTES : 0;
        record.lock = lock;
        lock.add(record);
        acquiredCount++;
    }

    void makeDelayed(UnfinishedRecord record, Status.Delayed status, long dueMs) {
        changeState(record, RecordState.DELAYED, status);
        record.dueMs = dueMs;
        delayed.add(record);
    }

    void makeArchiving(UnfinishedRecord record, Status.Archiving status) {
        changeState(record, RecordState.ARCHIVING, status);
        lockAndReasonBytes += ShareSizes.ofReason(status);
        archiving.add(record);
    }

    /// Removes a record in any state, and unblocks the next one with its key.
    void finish(UnfinishedRecord record) {
        changeState(record, RecordState.FINISHED, record.status);
        byOffset.remove(record.offset);
        onChanged.accept(record.offset);
        finishedEndOffset = Math.max(finishedEndOffset, record.offset + 1);
        var next = byKey.remove(record) ? byKey.higher(record) : null;
        if (next != null && next.state == RecordState.BLOCKED) {
            makeWaiting(next);
        }
    }

    /// Returns the offset of the oldest unfinished record with the key of a blocked one.
    long blockingOffset(UnfinishedRecord blocked) {
        var lowerBound = new UnfinishedRecord(-1, blocked.keyHash, 0, false);
        return Objects.requireNonNull(byKey.higher(lowerBound)).offset;
    }

    /// Removes a record from the index of its old state. The caller adds it to the new one.
    private void changeState(UnfinishedRecord record, RecordState state, Status status) {
        switch (record.state) {
            case AVAILABLE -> {
                ordinary.remove(record);
                isolated.remove(record);
            }
            case BLOCKED -> blockedCount--;
            case ACQUIRED -> {
                var lock = Objects.requireNonNull(record.lock);
                lock.remove(record);
                lockAndReasonBytes -= lock.size() == 0 ? ShareSizes.LOCK_BYTES : 0;
                record.lock = null;
                acquiredCount--;
            }
            case DELAYED -> delayed.remove(record);
            case ARCHIVING -> {
                archiving.remove(record);
                lockAndReasonBytes -= ShareSizes.ofReason(record.status);
            }
            case NOT_ADMITTED -> {}
            case NOT_STARTED, FINISHED ->
                    throw new IllegalStateException(
                            "the record at offset " + record.offset + " is " + record.state);
        }
        record.state = state;
        if (!status.equals(record.status)) {
            record.status = status;
            onChanged.accept(record.offset);
        }
    }
}
