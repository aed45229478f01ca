// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// Makes a new leader wait briefly before it accepts writes, so that a replica with a longer log
/// can take over (ADR 0046).
///
/// The wait applies to a leader that was elected from the eligible leader replicas (ELR, KIP-966).
/// Such a leader may have lost records that another ELR member still has. That member can take over
/// only while it is still in the ELR and the leader has appended nothing.
///
/// During the wait, the leader therefore rejects writes, even with `acks=0` or `acks=1`, and adds
/// only ELR members to its ISR. The wait ends when a follower joins the ISR, or after
/// [#TIMEOUT_MS].
///
/// The loss that this guards against cannot be detected from high watermarks. A follower's high
/// watermark trails the leader's, so the follower does not know yet that the very last committed
/// records are committed. A disk can lose such records in any restart. As a precaution, a restarted
/// replica moves from the ISR to the ELR, unless it is the ISR's only member. If it is then
/// elected, it commits no records until a follower has compared logs with it, unless
/// `min.insync.replicas` is 1. Its first append ends the chance of a takeover, because that record
/// would reuse the offset of a lost one.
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
