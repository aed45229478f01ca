// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

/// Computes the *recovery epoch* of an offset in the metadata log: the number of times that a lost
/// metadata quorum had been rebuilt with `weir recover-quorum` before that offset was written (ADR
/// 0032).
///
/// Each recovery makes the log's offsets jump to the next multiple of [#OFFSETS_PER_EPOCH], so the
/// recovery epoch is the offset divided by that constant. The jump also ensures that no offset is
/// reused, even if the end of the old log was lost. Likewise, the numbers given to broker
/// registrations continue from that multiple, so that they are not reused either.
public final class RecoveryEpoch {
    /// Lasts for 30 years at the highest measured commit rate, and keeps the offsets of 900 epochs
    /// exact as JSON numbers.
    private static final long OFFSETS_PER_EPOCH = 10_000_000_000_000L;

    private RecoveryEpoch() {}

    /// Returns the number of recoveries before `offset`; 0 for -1, the end of an empty log.
    public static long of(long offset) {
        return offset / OFFSETS_PER_EPOCH;
    }

    /// Returns whether the quorum was recovered between `earlierOffset` and `offset`.
    public static boolean isRecoveredSince(long earlierOffset, long offset) {
        return of(offset) > of(earlierOffset);
    }

    /// Returns the offset at which a recovery continues a log that ends at `offset`.
    public static long nextFirstOffset(long offset) {
        return Math.multiplyExact(of(offset) + 1, OFFSETS_PER_EPOCH);
    }
}
