// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// Determines which transactional records a reader or consumer gets, like Kafka's
/// `isolation.level`. The levels do not differ in a partition without transactions.
public enum IsolationLevel {
    /// The default: no records of aborted transactions. Reading waits at the last stable offset,
    /// which is the first offset of the oldest open transaction, until that transaction ends.
    READ_COMMITTED,

    /// All records below the high watermark, including those of open and aborted transactions.
    READ_UNCOMMITTED
}
