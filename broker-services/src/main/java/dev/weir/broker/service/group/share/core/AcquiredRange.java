// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

/// Consecutive records that a session has locked.
///
/// @param lastOffset inclusive
/// @param deliveryCount 1 for the first delivery
/// @param isUndecided see [ScanOutcome.Run]
public record AcquiredRange(
        long firstOffset, long lastOffset, int deliveryCount, boolean isUndecided) {

    /// Creates a range of records that match the group's filter, if it has one.
    public AcquiredRange(long firstOffset, long lastOffset, int deliveryCount) {
        this(firstOffset, lastOffset, deliveryCount, false);
    }

    /// Returns a range of records in the same state, with other inclusive bounds.
    public AcquiredRange withBounds(long first, long last) {
        return new AcquiredRange(first, last, deliveryCount, isUndecided);
    }

    /// Returns whether `next` directly follows this range, and is in the same state.
    public boolean isContinuedBy(AcquiredRange next) {
        return next.equals(withBounds(lastOffset + 1, next.lastOffset));
    }
}
