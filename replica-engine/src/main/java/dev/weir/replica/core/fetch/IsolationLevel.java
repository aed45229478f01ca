// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.fetch;

/// Determines which records of transactions a reader gets, like Kafka's `isolation.level` (KIP-98).
/// The two levels do not differ in a partition without transactions.
public enum IsolationLevel {
    /// All records below the high watermark, including those of open and aborted transactions.
    READ_UNCOMMITTED,

    /// The records below the last stable offset, without those of aborted transactions.
    READ_COMMITTED;

    /// Returns the exclusive end of the offsets that are readable at this level.
    public long endOffset(long highWatermark, long lastStableOffset) {
        return this == READ_COMMITTED ? lastStableOffset : highWatermark;
    }
}
