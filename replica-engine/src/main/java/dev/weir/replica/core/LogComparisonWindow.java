// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// A short period after a leader is elected from the eligible leader replicas (ELR), in which the
/// other members of the ELR can compare their logs with the leader's. The leader may have lost
/// records that one of them still has (ADR 0046).
///
/// A member with a longer log can take over only while it is in the ELR and the leader has appended
/// nothing. While the window is open, the leader therefore rejects even `acks=0` and `acks=1`, and
/// adds only members of the ELR to its ISR. The window closes when a follower joins the ISR, or
/// after [#TIMEOUT_MS].
///
/// Not thread-safe: owned by the replica's state machine.
final class LogComparisonWindow {

    static final long TIMEOUT_MS = 2_000;

    private final CommittedPartitionState committed;
    private boolean isRunning;
    private long deadlineMs;

    LogComparisonWindow(CommittedPartitionState committed) {
        this.committed = committed;
    }

    /// Starts a leader epoch of this replica.
    void onElected(long nowMs) {
        isRunning = committed.isLeaderAloneWithElr();
        deadlineMs = nowMs + TIMEOUT_MS;
    }

    void onTick(long nowMs) {
        isRunning = isOpen() && nowMs < deadlineMs;
    }

    boolean isOpen() {
        return isRunning && committed.isLeaderAloneWithElr();
    }
}
