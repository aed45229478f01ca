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
public record AbandonedDeliveries(
        long endOffset, long ambiguousEndOffset, int recentPerOffset, int earlierPerOffset) {

    static final AbandonedDeliveries NONE = new AbandonedDeliveries(0, 0, 0, 0);

    /// Limits the duplicates after many losses and resets, each of which adds to the bound.
    private static final int MAX_PER_OFFSET = 25;

    /// Adds the current delivery of a record, and assumes that its earlier ones were abandoned too.
    AbandonedDeliveries with(UnfinishedRecord record) {
        int deliveries = record.deliveryCount + RefusalCounts.total(record.refusals);
        return new AbandonedDeliveries(
                Math.max(endOffset, record.offset + 1),
                ambiguousEndOffset,
                Math.max(recentPerOffset, deliveries),
                earlierPerOffset);
    }

    /// Returns the bounds after a reset, which restarts the delivery counts.
    AbandonedDeliveries afterReset() {
        return new AbandonedDeliveries(endOffset, ambiguousEndOffset, 0, totalPerOffset());
    }

    AbandonedDeliveries afterLoss() {
        return new AbandonedDeliveries(endOffset, endOffset, 0, totalPerOffset());
    }

    /// Returns how many acknowledgements of an offset can be meant for lost records.
    int maxLateAcknowledgements(long offset) {
        return offset < ambiguousEndOffset ? earlierPerOffset : 0;
    }

    private int totalPerOffset() {
        return Math.min(MAX_PER_OFFSET, earlierPerOffset + recentPerOffset);
    }
}
