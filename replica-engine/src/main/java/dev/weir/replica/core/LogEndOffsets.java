// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.Durability;

/// Tracks how far a replica's log is flushed (`durable`), written (`appended`) and reserved for
/// appends in progress (`assigned`). All three offsets are exclusive.
///
/// `durable <= appended <= assigned` always holds. The offsets decrease only when the log is
/// truncated or, for `assigned`, when an append is rejected.
///
/// Not thread-safe: owned by the replica's state machine.
final class LogEndOffsets {

    /// The log end offset.
    private long appended;

    /// The next offset to assign. It exceeds `appended` while a leader's appends are in progress.
    private long assigned;

    /// The durable end offset, up to which the log is known to be flushed.
    private long durable;

    LogEndOffsets(RecoveredLogState log) {
        appended = log.logEndOffset();
        assigned = appended;
        durable = log.durableEndOffset();
    }

    long appended() {
        return appended;
    }

    long durable() {
        return durable;
    }

    /// Returns the end offset at a durability level: the durable end offset for `FSYNC`, otherwise
    /// the log end offset.
    long counted(Durability durability) {
        return durability == Durability.FSYNC ? durable : appended;
    }

    boolean isAppendInFlight() {
        return assigned > appended;
    }

    boolean isFlushed() {
        return durable >= appended;
    }

    /// Returns the base offset of the leader's next batch.
    long assigned() {
        return assigned;
    }

    /// Assigns offsets to the records of a batch and returns the first.
    long assign(int recordCount) {
        var baseOffset = assigned;
        assigned = baseOffset + recordCount;
        return baseOffset;
    }

    /// Records that all assigned offsets are now in the log.
    void onAppended(long endOffset) {
        check(
                endOffset == assigned,
                "the log end offset after an append differs from the assigned offset",
                endOffset);
        appended = endOffset;
    }

    /// Records that batches replicated from the leader are now in the log.
    void onReplicated(long endOffset) {
        check(
                endOffset > appended,
                "a replicated append did not advance the log end offset",
                endOffset);
        appended = endOffset;
        assigned = endOffset;
    }

    /// Releases the offsets that were assigned to rejected appends.
    void onAppendRejected() {
        assigned = appended;
    }

    /// Records a completed flush.
    ///
    /// @return `true` if the durable end offset advanced
    boolean onFlushed(long durableEndOffset) {
        check(
                durableEndOffset <= appended,
                "the flushed offset exceeds the log end offset",
                durableEndOffset);
        if (durableEndOffset <= durable) {
            return false;
        }
        durable = durableEndOffset;
        return true;
    }

    /// Records that the log was truncated to `endOffset`.
    void onTruncated(long endOffset) {
        check(endOffset <= appended, "a truncation increased the log end offset", endOffset);
        appended = endOffset;
        assigned = endOffset;
        durable = Math.min(durable, endOffset);
    }

    /// Records that the log is now empty and starts at `startOffset`.
    void reset(long startOffset) {
        appended = startOffset;
        assigned = startOffset;
        durable = startOffset;
    }

    /// Checks the order of the end offsets and the high watermark.
    ///
    /// @throws IllegalStateException if an invariant is violated
    void check(long highWatermark) {
        check(durable <= appended, "the durable end offset exceeds the log end offset", durable);
        check(appended <= assigned, "the log end offset exceeds the assigned offset", appended);
        check(
                highWatermark <= appended,
                "the high watermark exceeds the log end offset",
                highWatermark);
    }

    static void check(boolean condition, String message, long actual) {
        if (!condition) {
            throw new IllegalStateException(message + ": " + actual);
        }
    }
}
