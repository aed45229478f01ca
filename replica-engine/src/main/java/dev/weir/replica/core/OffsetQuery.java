// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// Which offset is asked for.
public sealed interface OffsetQuery {

    /// The log start offset.
    record Earliest() implements OffsetQuery {}

    /// The high watermark.
    record Latest() implements OffsetQuery {}

    /// The first record at or after a time; the high watermark when there is none below it.
    ///
    /// @param timestampMs milliseconds since the Unix epoch
    record ForTimestamp(long timestampMs) implements OffsetQuery {}

    /// The record with the largest timestamp, the first of several; the high watermark when there
    /// is none below it.
    record MaxTimestamp() implements OffsetQuery {}

    /// Where the records end that leaders wrote up to an epoch: whoever has read further, read what
    /// is not in the log any more. The answer names the epoch that it is about.
    ///
    /// @param leaderEpoch at most the current leader's; above it, there is no answer
    record EndOfEpoch(int leaderEpoch) implements OffsetQuery {}
}
