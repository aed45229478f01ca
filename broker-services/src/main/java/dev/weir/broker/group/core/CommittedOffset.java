// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import java.util.OptionalInt;

/// How far a group got in a partition.
///
/// @param offset of the next record to read. Kafka clients may commit a negative value, which is
///   stored and returned to them, but counts as no commit everywhere else
/// @param leaderEpoch of the last record that was read, if the committer said so
/// @param metadata the committer's own words
/// @param committedAtMs wall clock, milliseconds since the Unix epoch
public record CommittedOffset(
        long offset, OptionalInt leaderEpoch, String metadata, long committedAtMs) {

    /// By a committer that does not know leader epochs.
    public CommittedOffset(long offset, String metadata, long committedAtMs) {
        this(offset, OptionalInt.empty(), metadata, committedAtMs);
    }

    /// Returns whether the offset is a position in the log, that is, not negative.
    public boolean isPosition() {
        return offset >= 0;
    }
}
