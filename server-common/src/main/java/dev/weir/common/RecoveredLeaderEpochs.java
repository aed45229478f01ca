// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

/// Defines how many leader epochs every partition skips when `weir recover-quorum` rebuilds the
/// metadata quorum from one surviving voter (ADR 0032).
///
/// That voter may have missed recent leader elections, whose epochs must not be assigned again. The
/// recovery therefore skips at least [#SKIPPED] epochs, far more than those elections could have
/// used. Conversely, an epoch of at least that value indicates that the partition may have been
/// through a recovery.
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
