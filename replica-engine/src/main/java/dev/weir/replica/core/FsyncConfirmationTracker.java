// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.Durability;

import java.util.Collection;
import java.util.TreeSet;

/// Tells the controller when a partition has completed a switch to `durability=fsync`. The switch
/// is complete once all ISR and ELR members have flushed the records written before it. Until then,
/// those members cannot be assumed to have all committed records on stable storage.
///
/// Not thread-safe: owned by [LeaderState].
final class FsyncConfirmationTracker {

    /// The interval at which the report is resent until the metadata reflects it.
    static final long RETRY_MS = 500;

    private final ReplicaContext context;

    /// The offset up to which all members must flush: the log end offset when the change was seen,
    /// or at the election if that was later.
    private long requiredEndOffset;

    private long reportAtMs;

    FsyncConfirmationTracker(ReplicaContext context) {
        this.context = context;
        this.requiredEndOffset = context.ends().appended();
        this.reportAtMs = context.nowMs();
    }

    /// Restarts the confirmation after the partition epoch increased. The new epoch may include a
    /// later durability change, and the report names that epoch, so it must cover the current log.
    void onImage() {
        requiredEndOffset = context.ends().appended();
        reportAtMs = context.nowMs();
    }

    boolean isRequired() {
        return context.committed().fsyncUnconfirmed() && context.durability() == Durability.FSYNC;
    }

    /// Sends the report if it is due and every member has flushed up to the required offset.
    ///
    /// @param maximalIsr the committed ISR plus the members of pending proposals
    void onTick(Collection<Integer> maximalIsr, FollowerSessionManager sessions) {
        if (!isRequired() || context.nowMs() < reportAtMs) {
            return;
        }
        var covered = new TreeSet<>(maximalIsr);
        covered.addAll(context.committed().elr());
        for (var member : covered) {
            if (sessions.durableEndOf(member) < requiredEndOffset) {
                return;
            }
        }
        reportAtMs = context.nowMs() + RETRY_MS;
        context.emit(
                new ReplicaEffect.ConfirmFsync(
                        context.committed().leaderEpoch(),
                        context.committed().partitionEpoch(),
                        covered));
    }
}
