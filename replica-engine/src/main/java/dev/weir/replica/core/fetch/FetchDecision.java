// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.fetch;

import dev.weir.replica.core.partition.NotLeaderHint;

/// The result of checking a fetch request against the replica's state, before the log is read: read
/// now, wait, or fail.
public sealed interface FetchDecision {

    /// Committed records are available.
    ///
    /// @param endOffset the exclusive limit of the read: the high watermark or the last stable
    ///   offset
    record Read(long endOffset) implements FetchDecision {}

    /// No record at or above the offset is readable yet.
    record Wait() implements FetchDecision {}

    /// The offset is below the log start offset, or beyond the log end offset of the only replica.
    record OutOfRange() implements FetchDecision {}

    /// The offset is beyond the log end offset, but a newer leader may have it. It is out of range
    /// only if this replica is confirmed as the leader after the request has arrived.
    record ConfirmLeadership() implements FetchDecision {}

    /// This replica is not the leader, or the request has a newer leader epoch.
    record Rejected(NotLeaderHint hint) implements FetchDecision {}

    /// Too many fetches are already delayed.
    record Overloaded() implements FetchDecision {}

    /// The replica is offline and cannot serve the read.
    record Offline(String reason) implements FetchDecision {}

    /// The partition is being closed.
    record Closed() implements FetchDecision {}
}
