// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.produce;

import org.jspecify.annotations.Nullable;

/// The condition under which a leader appends a batch (ADR 0062). A client has read the partition
/// up to `offset`, and its batch is valid only if it has missed no relevant record.
///
/// @param offset the first offset that the client has not read; at least 0
/// @param lastRead a record below `offset` that must not have been replaced, or null
public record ProduceCondition(Kind kind, long offset, @Nullable LastRead lastRead) {

    /// The most records that a batch with a condition on keys may have.
    public static final int MAX_KEYS = 10_000;

    /// Selects the records at or above the offset that conflict with the batch.
    public enum Kind {
        /// Every record and transaction marker.
        END_OFFSET,
        /// The records that have one of the batch's keys.
        KEY_UNCHANGED
    }

    /// Identifies a record. After an unclean election, another record can have the same offset, but
    /// not the same leader epoch.
    public record LastRead(long offset, int leaderEpoch) {}

    /// Returns whether there is a condition, and it depends on the keys of the batch.
    public static boolean isOnKeys(@Nullable ProduceCondition condition) {
        return condition != null && condition.kind == Kind.KEY_UNCHANGED;
    }
}
