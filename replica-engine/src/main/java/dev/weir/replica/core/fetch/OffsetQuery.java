// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.fetch;

/// Specifies the offset that a list-offsets request looks up: earliest, latest, by timestamp, or
/// the end of a leader epoch.
public sealed interface OffsetQuery {

    /// Returns the isolation level that limits the result. It has no effect on the log start offset
    /// or the end of an epoch.
    default IsolationLevel isolation() {
        return IsolationLevel.READ_UNCOMMITTED;
    }

    /// The log start offset.
    record Earliest() implements OffsetQuery {}

    /// The end of the readable records: the high watermark or the last stable offset.
    record Latest(IsolationLevel isolation) implements OffsetQuery {}

    /// The offset of the first record at or after a timestamp, or the offset of [Latest] if no
    /// record below that matches.
    ///
    /// @param timestampMs milliseconds since the Unix epoch
    record ForTimestamp(long timestampMs, IsolationLevel isolation) implements OffsetQuery {}

    /// The offset of the first record with the largest timestamp, or the offset of [Latest] if
    /// there is no record below that.
    record MaxTimestamp(IsolationLevel isolation) implements OffsetQuery {}

    /// The end offset of the records written up to and including a leader epoch, like Kafka's
    /// OffsetForLeaderEpoch. A consumer that read further in that epoch has read records that were
    /// since truncated. The result includes the epoch that ends at the offset.
    ///
    /// @param leaderEpoch at most the current leader epoch; a higher epoch has no result
    record EndOfEpoch(int leaderEpoch) implements OffsetQuery {}

    /// An offset at which a storage tier starts or ends.
    enum TierBoundary implements OffsetQuery {
        /// The first readable offset on the leader's disk (KIP-405).
        EARLIEST_LOCAL,
        /// The last uploaded offset (KIP-1005).
        LATEST_TIERED,
        /// The first offset that has not been uploaded (KIP-1023).
        EARLIEST_PENDING_UPLOAD
    }
}
