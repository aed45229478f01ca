// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction.core;

/// The totals over the transactional ids of one or more shards.
///
/// @param openCount the ids with a transaction that the coordinator knows to be open
/// @param endingCount the ids with an outcome that some participant has not acknowledged
/// @param oldestOpenSinceMs when the oldest open transaction began, in milliseconds since the Unix
///   epoch; [Long#MAX_VALUE] if none is open
/// @param usedBytes the estimated heap usage
/// @param isFull whether a shard refuses new ids
public record TransactionStatistics(
        int idCount,
        int openCount,
        int endingCount,
        long oldestOpenSinceMs,
        long usedBytes,
        boolean isFull) {

    /// The totals of no shard.
    public static final TransactionStatistics EMPTY =
            new TransactionStatistics(0, 0, 0, Long.MAX_VALUE, 0, false);

    /// Returns the totals of both.
    public TransactionStatistics plus(TransactionStatistics other) {
        return new TransactionStatistics(
                idCount + other.idCount,
                openCount + other.openCount,
                endingCount + other.endingCount,
                Math.min(oldestOpenSinceMs, other.oldestOpenSinceMs),
                usedBytes + other.usedBytes,
                isFull || other.isFull);
    }

    /// Returns the age of the oldest open transaction at `wallMs`, or 0 if none is open.
    public long oldestOpenMs(long wallMs) {
        return oldestOpenSinceMs < wallMs ? wallMs - oldestOpenSinceMs : 0;
    }
}
