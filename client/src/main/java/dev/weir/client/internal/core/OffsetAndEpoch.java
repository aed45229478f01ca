// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

/// A position in a partition, with a leader epoch for detecting log truncation (KIP-320). If that
/// epoch ends before `offset` in the leader's log, the log has lost records.
///
/// @param offset the offset of the next record to read
/// @param leaderEpoch the leader epoch of the last consumed record, or [FetchPosition#NO_EPOCH]
public record OffsetAndEpoch(long offset, int leaderEpoch) {

    /// Returns an offset whose leader epoch is unknown.
    public static OffsetAndEpoch of(long offset) {
        return new OffsetAndEpoch(offset, FetchPosition.NO_EPOCH);
    }

    /// Returns whether the leader epoch is known.
    public boolean hasEpoch() {
        return leaderEpoch >= 0;
    }

    /// Returns whether the offsets are equal, and are not known to be from different epochs.
    boolean matches(OffsetAndEpoch other) {
        return offset == other.offset
                && (leaderEpoch == other.leaderEpoch || !hasEpoch() || !other.hasEpoch());
    }
}
