// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

/// Tracks the records of one partition that a share group has scanned, but that the nodes then fail
/// to read, for example because their batch has become corrupt.
///
/// Polls acquire the lowest offsets first, so such records could fill every poll. Their delay
/// therefore doubles with each failure. The cause is reported from a record's second failure,
/// because one is normal at a change of leader. The counts start again after a failover.
///
/// Not thread-safe.
final class ReadFailures {

    /// Limits the delay to 64 times the first one.
    private static final int MAX_COUNT = 7;

    private static final int REPORTED_COUNT = 2;

    private final UnfinishedRecords records;
    private String cause = "";

    ReadFailures(UnfinishedRecords records) {
        this.records = records;
    }

    /// Counts a failure if the acknowledgement names one, and returns the record's delay in
    /// milliseconds.
    int onUndelivered(UnfinishedRecord record, Acknowledgement acknowledgement) {
        if (acknowledgement.reason().isEmpty()) {
            return acknowledgement.delayMs();
        }
        record.failedReads = (byte) Math.min(record.failedReads + 1, MAX_COUNT);
        if (isReported(record)) {
            cause = acknowledgement.reason();
        }
        long delayMs = (long) acknowledgement.delayMs() << (record.failedReads - 1);
        return Math.clamp(delayMs, 0, ShareLimits.MAX_DELAY_MS);
    }

    /// Notes that a record has reached a consumer.
    void onDelivered(UnfinishedRecord record) {
        record.failedReads = 0;
    }

    /// Returns why an unfinished record cannot be read, or an empty string.
    String cause() {
        if (!cause.isEmpty()
                && records.byOffset.values().stream().noneMatch(ReadFailures::isReported)) {
            cause = "";
        }
        return cause;
    }

    private static boolean isReported(UnfinishedRecord record) {
        return record.failedReads >= REPORTED_COUNT;
    }
}
