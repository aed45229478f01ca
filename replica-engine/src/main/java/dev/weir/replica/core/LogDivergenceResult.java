// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;

/// The result of checking whether a follower's log diverges from the leader's. The check uses the
/// follower's log end offset and last leader epoch, never a high watermark (KIP-101, KIP-279).
sealed interface LogDivergenceResult {

    /// The follower's log is a prefix of the leader's, so replication resumes at its end.
    record Matching() implements LogDivergenceResult {}

    /// The logs diverge at or before `endOffset`, the end of `epoch` in the leader's log.
    record Diverged(int epoch, long endOffset) implements LogDivergenceResult {}

    /// The leader's log does not contain the follower's next offset, so the follower must reset its
    /// log.
    record ResetRequired() implements LogDivergenceResult {}

    /// Compares a follower's log with the leader's.
    ///
    /// @param log the leader's log
    /// @param logEnd the leader's log end offset, exclusive
    /// @param fetchOffset the follower's log end offset, exclusive
    /// @param lastEpoch the leader epoch of the follower's last batch, or -1 if its log is empty
    ///   and so cannot diverge
    static LogDivergenceResult of(
            ReplicaLogView log, long logEnd, long fetchOffset, int lastEpoch) {
        var logStart = log.logStartOffset();
        if (fetchOffset < logStart) {
            return new ResetRequired();
        }
        if (lastEpoch < 0) {
            return fetchOffset <= logEnd ? new Matching() : new ResetRequired();
        }
        var entries = log.epochs().entries();
        if (entries.isEmpty() || lastEpoch < entries.getFirst().leaderEpoch()) {
            return logStart > 0 ? new ResetRequired() : new Diverged(-1, logStart);
        }
        var latest = new EpochEnd(entries.getLast().leaderEpoch(), logEnd);
        var end = log.epochs().endOffsetFor(lastEpoch, logEnd).orElse(latest);
        return end.leaderEpoch() == lastEpoch && fetchOffset <= end.endOffset()
                ? new Matching()
                : new Diverged(end.leaderEpoch(), end.endOffset());
    }

    /// Returns the result for a follower that has other records in an epoch of the leader's log;
    /// see `LogFingerprint`. The follower removes the whole epoch, as if the leader lacked it.
    static LogDivergenceResult atStartOf(int epoch, ReplicaLogView log, long logEnd) {
        var previous = log.epochs().endOffsetFor(epoch - 1, logEnd).orElseThrow();
        return new Diverged(previous.leaderEpoch(), previous.endOffset());
    }
}
