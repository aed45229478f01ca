// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.limits.ResourceOwner;

import java.util.Optional;

/// Aggregate statistics about the transactional ids in one or more partitions of
/// `__transaction_state`.
///
/// @param openCount the number of ids with a transaction that the coordinator knows to be open
/// @param endingCount the number of ids with a commit or abort that some partition or group has not
///   acknowledged
/// @param oldestOpenSinceMs when the oldest open transaction began, in milliseconds since the Unix
///   epoch; [Long#MAX_VALUE] if none is open
/// @param usedBytes the estimated heap usage
/// @param refusedOwner a user or client whose new transactional ids are refused because its
///   existing ids use too much coordinator memory; empty if there is none
public record TransactionStatistics(
        int idCount,
        int openCount,
        int endingCount,
        long oldestOpenSinceMs,
        long usedBytes,
        Optional<ResourceOwner> refusedOwner) {

    /// The totals of no shard.
    public static final TransactionStatistics EMPTY =
            new TransactionStatistics(0, 0, 0, Long.MAX_VALUE, 0, Optional.empty());

    /// Returns the totals of both.
    public TransactionStatistics plus(TransactionStatistics other) {
        return new TransactionStatistics(
                idCount + other.idCount,
                openCount + other.openCount,
                endingCount + other.endingCount,
                Math.min(oldestOpenSinceMs, other.oldestOpenSinceMs),
                usedBytes + other.usedBytes,
                refusedOwner.or(other::refusedOwner));
    }

    /// Returns whether a shard refuses the new ids of some owner.
    public boolean isFull() {
        return refusedOwner.isPresent();
    }

    /// Returns the age of the oldest open transaction at `wallMs`, or 0 if none is open.
    public long oldestOpenMs(long wallMs) {
        return oldestOpenSinceMs < wallMs ? wallMs - oldestOpenSinceMs : 0;
    }
}
