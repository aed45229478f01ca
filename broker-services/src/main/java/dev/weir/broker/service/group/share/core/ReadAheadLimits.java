// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

/// Divides the memory of a share group's coordinator so that no group or partition starves another.
/// The coordinator reads ahead of the deliveries and tracks each record that it finds. This class
/// decides how many more records it may track for one partition:
///
/// - A group's available and acquired records may take as much memory as remains free. Busy groups
///   thus converge to equal shares, and one that stalls leaves half to the others.
/// - *Pending* records, which wait for a retry, their key or the dead-letter topic, share a part of
///   the [RecordMemoryBudget]. When that is used up, a partition reads on only while it has few of
///   them. A blocked key or a broken handler therefore pauses only its own partitions.
///
/// Not thread-safe.
final class ReadAheadLimits {

    private final ShareContext context;
    private final UnfinishedRecords records;
    private long chargedPendingBytes;

    ReadAheadLimits(ShareContext context, UnfinishedRecords records) {
        this.context = context;
        this.records = records;
    }

    /// Brings the charge for the pending records up to date.
    void updateCharge() {
        long bytes = records.pendingBytes();
        context.host.chargePendingRecords(bytes - chargedPendingBytes);
        chargedPendingBytes = bytes;
    }

    /// Returns how many records a scan may add, whatever their state.
    int capacity() {
        long freeBytes = context.host.freeRecordBytes();
        long groupLeft = (freeBytes - context.host.activeRecordBytes()) / 2 / records.recordBytes();
        // The same threshold again leaves a part of the group's memory to its other partitions.
        long partitionLeft = Math.ceilDiv(groupLeft - records.availableCount(), 2);
        return toCount(Math.max(partitionLeft, reservedLeft()));
    }

    /// Returns by how many records the pending ones may grow before the partition pauses.
    int pendingCapacity() {
        long ownLeft =
                context.host.freeRecordBytes() / 2 / Math.max(1, context.partitionCount)
                        - records.pendingBytes();
        long leftBytes = Math.max(context.host.freePendingRecordBytes(), ownLeft);
        // Where records fail, those that workers have or get next are likely to fail too.
        int failed = records.delayed.size() + records.archiving.size();
        int atRisk = Math.min(failed, records.size() - records.pendingCount());
        return toCount(Math.max(leftBytes / records.recordBytes() - atRisk, reservedLeft()));
    }

    private int reservedLeft() {
        return ShareSizes.RESERVED_RECORDS - records.size();
    }

    private static int toCount(long records) {
        return Math.clamp(records, 0, ShareLimits.MAX_RECORDS);
    }
}
