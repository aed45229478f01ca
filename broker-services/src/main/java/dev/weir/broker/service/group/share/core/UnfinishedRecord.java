// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareRecord.Status;
import dev.weir.broker.service.group.share.core.ShareResult.RecordState;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;

/// The delivery state of a record that a share group has found in the log and has not finished.
/// Only [UnfinishedRecords] changes its state, status, lock and due time, because it indexes them.
///
/// Not thread-safe.
final class UnfinishedRecord {

    static final Comparator<UnfinishedRecord> BY_OFFSET =
            (a, b) -> Long.compare(a.offset, b.offset);
    static final Status WAITING = new Status.Waiting();

    final long offset;

    /// 0 if the record needs no order. It changes only while the partition is not ordered.
    long keyHash;

    final int sizeBytes;
    final boolean endsBatch;

    /// See [ScanOutcome.Run].
    boolean isUndecided;

    int deliveryCount;
    RecordState state = RecordState.NOT_ADMITTED;
    Status status = WAITING;

    /// How many deliveries have ended without using an attempt; see
    /// [PartitionDeliveries#returnRecord]. It stops at [Byte#MAX_VALUE].
    byte returns;

    /// The consecutive failures that [ReadFailures] has counted.
    byte failedReads;

    /// Present while the record is acquired.
    @Nullable RecordLock lock;

    /// The monotonic time at which a delayed record becomes available, or an available one did.
    long dueMs;

    UnfinishedRecord(long offset, long keyHash, int sizeBytes, boolean endsBatch) {
        this.offset = offset;
        this.keyHash = keyHash;
        this.sizeBytes = sizeBytes;
        this.endsBatch = endsBatch;
    }

    /// Returns the number of deliveries that have failed.
    int failures() {
        return lock == null ? deliveryCount : deliveryCount - 1;
    }

    /// Creates the record at an index of a run.
    static UnfinishedRecord of(ScanOutcome.Run run, int index) {
        var record =
                new UnfinishedRecord(
                        run.firstOffset() + index,
                        run.keyHashes().isEmpty() ? 0 : run.keyHashes().get(index),
                        run.recordBytes(),
                        run.endsBatch() && index == run.count() - 1);
        record.isUndecided = run.isUndecided();
        return record;
    }
}
