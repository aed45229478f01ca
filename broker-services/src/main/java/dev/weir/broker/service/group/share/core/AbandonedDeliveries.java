// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

/// Upper bounds for a partition's deliveries to Kafka consumers whose locks have ended without an
/// acknowledgement. A consumer may acknowledge such a delivery at any later time, and names only
/// its offset. If the partition has lost records meanwhile, that offset is *ambiguous*; see
/// [UnverifiedMembers]. Immutable.
///
/// @param endOffset exceeds the offsets of all abandoned deliveries
/// @param ambiguousEndOffset the value of `endOffset` at the last loss of records
/// @param recentPerOffset the most such deliveries of one offset since the last loss or reset
/// @param earlierPerOffset the most such deliveries of one offset before it
/// @param untrackedEndOffset exceeds the offsets of the deliveries that the other bounds may lack,
///   because they preceded a deletion of the group or its offsets; [Long#MAX_VALUE] if unknown
/// @param followsLoss whether the group has seen the partition lose records
public record AbandonedDeliveries(
        long endOffset,
        long ambiguousEndOffset,
        int recentPerOffset,
        int earlierPerOffset,
        long untrackedEndOffset,
        boolean followsLoss) {

    /// The bounds of a partition without stored state. A deletion leaves no trace, so a group with
    /// the same name may have delivered any offset.
    static final AbandonedDeliveries UNTRACKED =
            new AbandonedDeliveries(0, 0, 0, 0, Long.MAX_VALUE, false);

    /// Adds the current delivery of a record, and assumes that its earlier ones were abandoned too.
    AbandonedDeliveries with(UnfinishedRecord record) {
        int deliveries =
                saturatedSum(
                        record.deliveryCount,
                        record.returns + RefusalCounts.total(record.refusals));
        return new AbandonedDeliveries(
                Math.max(endOffset, record.offset + 1),
                ambiguousEndOffset,
                Math.max(recentPerOffset, deliveries),
                earlierPerOffset,
                untrackedEndOffset,
                followsLoss);
    }

    /// Adds an abandoned delivery that its record's delivery count will not include.
    AbandonedDeliveries withExtraAttempt() {
        return new AbandonedDeliveries(
                endOffset,
                ambiguousEndOffset,
                saturatedSum(recentPerOffset, 1),
                earlierPerOffset,
                untrackedEndOffset,
                followsLoss);
    }

    /// Limits the untracked deliveries, given that no consumer holds a record at or above `offset`.
    AbandonedDeliveries trackedFrom(long offset) {
        return new AbandonedDeliveries(
                endOffset,
                ambiguousEndOffset,
                recentPerOffset,
                earlierPerOffset,
                Math.min(untrackedEndOffset, offset),
                followsLoss);
    }

    /// Returns the bounds after a reset, which restarts the delivery counts.
    AbandonedDeliveries afterReset() {
        return new AbandonedDeliveries(
                endOffset,
                ambiguousEndOffset,
                0,
                totalPerOffset(),
                untrackedEndOffset,
                followsLoss);
    }

    AbandonedDeliveries afterLoss() {
        return new AbandonedDeliveries(
                endOffset, endOffset, 0, totalPerOffset(), untrackedEndOffset, true);
    }

    /// Returns how many tracked deliveries of an offset can be those of lost records.
    int maxLateAcknowledgements(long offset) {
        return offset < ambiguousEndOffset ? earlierPerOffset : 0;
    }

    private int totalPerOffset() {
        return saturatedSum(earlierPerOffset, recentPerOffset);
    }

    private static int saturatedSum(int first, int second) {
        return Math.clamp((long) first + second, 0, RefusalCounts.MAX);
    }
}
