// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// What a reader is told before anything is read.
public sealed interface FetchDecision {

    /// There is something to read.
    ///
    /// @param endOffset exclusive end of what may be shown: the high watermark
    record Read(long endOffset) implements FetchDecision {}

    /// Nothing at or above the offset is committed yet.
    record Wait() implements FetchDecision {}

    /// Below the log start or beyond the log end.
    record OutOfRange() implements FetchDecision {}

    /// This replica does not lead, or the reader knows a newer epoch.
    record Rejected(NotLeaderHint hint) implements FetchDecision {}

    /// Too many readers wait already.
    record Overloaded() implements FetchDecision {}

    /// The replica is offline, and not even readable.
    record Offline(String reason) implements FetchDecision {}

    /// The partition is being closed.
    record Closed() implements FetchDecision {}
}
