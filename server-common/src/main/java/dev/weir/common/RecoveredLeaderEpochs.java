// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

/// Defines the jump in every partition's leader epoch after `weir recover-quorum` (ADR 0032). The
/// surviving voter may have missed leader changes, each of which used a leader epoch. The recovery
/// therefore skips far more epochs than the missed changes could have used. A high epoch thus also
/// shows that a recovery may have happened.
public final class RecoveredLeaderEpochs {

    /// The minimum size of the gap: far more leader changes than a surviving voter can have missed.
    public static final int SKIPPED = 1_000_000;

    private RecoveredLeaderEpochs() {}

    /// Returns whether the partition may have existed at a quorum recovery. Its replicas can then
    /// hold logs that were written under different histories of the metadata.
    public static boolean mayFollowRecovery(int leaderEpoch) {
        return leaderEpoch >= SKIPPED;
    }

    /// Returns an epoch that is above all epochs from before a recovery that preceded
    /// `leaderEpoch`, including those that only the lost metadata had. It is 0 for a low
    /// `leaderEpoch`.
    public static int firstSinceRecovery(int leaderEpoch) {
        return Math.max(0, leaderEpoch - SKIPPED / 2);
    }

    /// Returns an epoch that shows that a log has matched a leader since the last recovery, or 0
    /// for a low `leaderEpoch`. It stays above [#firstSinceRecovery] during later leader changes,
    /// and is below all epochs that another recovery from the same metadata would assign.
    public static int reconciledSinceRecovery(int leaderEpoch) {
        return Math.max(0, leaderEpoch - SKIPPED / 4);
    }
}
