// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// Specifies the offset that a list-offsets request looks up: earliest, latest, by timestamp, or
/// the end of a leader epoch.
public sealed interface OffsetQuery {

    /// The log start offset.
    record Earliest() implements OffsetQuery {}

    /// The high watermark.
    record Latest() implements OffsetQuery {}

    /// The offset of the first record at or after a timestamp, or the high watermark if no
    /// committed record matches.
    ///
    /// @param timestampMs milliseconds since the Unix epoch
    record ForTimestamp(long timestampMs) implements OffsetQuery {}

    /// The offset of the first record with the largest timestamp, or the high watermark if there is
    /// no committed record.
    record MaxTimestamp() implements OffsetQuery {}

    /// The end offset of the records written up to and including a leader epoch, like Kafka's
    /// OffsetForLeaderEpoch. A consumer that read further in that epoch has read records that were
    /// since truncated. The result includes the epoch that ends at the offset.
    ///
    /// @param leaderEpoch at most the current leader epoch; a higher epoch has no result
    record EndOfEpoch(int leaderEpoch) implements OffsetQuery {}
}
