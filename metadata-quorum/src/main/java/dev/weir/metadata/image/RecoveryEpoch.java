// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

/// Derives from a metadata offset how often the quorum has been recovered with `weir
/// recover-quorum` (ADR 0032).
///
/// A recovery continues the metadata log at the next multiple of [#OFFSETS_PER_EPOCH]. Offsets
/// therefore never go backwards, although the end of the old log may be lost, and any offset shows
/// whether it belongs to the log before or after a recovery. The registration numbers of brokers
/// also jump to that multiple.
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
