// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.recovery.StateFiles;

import java.util.Optional;

/// The part of a log that takes something away from its start: retention, and records that somebody
/// had deleted.
///
/// The new start is written down durably before any file goes. So a crash leaves a log that begins
/// where it did, or at the new start with files below it that nobody reads, which the next opening
/// removes.
///
/// **Threading:** the log's writer; a [StartRecord] runs elsewhere.
final class LogRemovals {

    /// Segments of one turn: each costs two renamings.
    private static final int SEGMENTS_A_TURN = 8;

    private final LogContents log;

    /// Wall time of the first retention check with a trusted clock, or 0. No segment without
    /// timestamps counts as older, because the log may have been opened while the clock was behind.
    private long firstCheckMs;

    LogRemovals(LogContents log) {
        this.log = log;
    }

    /// Returns the end offset of the leading segments that have no record timestamps and were last
    /// appended to more than `retention.ms` ago, or 0 if there are none.
    ///
    /// Kafka uses the file's modification time for such segments. That time is not stored here, so
    /// an upper bound is used: when a later segment was created, or else when the log was last
    /// appended to or opened.
    long untimedExpiredEnd(long nowMs) {
        long ageMs = log.config.retention().ageMs();
        long untimedEnd = 0;
        long expiredEnd = 0;
        if (firstCheckMs == 0) {
            firstCheckMs = nowMs;
        }
        if (ageMs < 0 || nowMs - firstCheckMs <= ageMs) {
            return 0;
        }
        for (var segment : log.segments.all()) {
            // Recovered and compacted segments have no creation time.
            if (segment.createdMs() > 0 && nowMs - segment.createdMs() > ageMs) {
                expiredEnd = untimedEnd;
            }
            if (segment.maxTimestampMs() >= 0) {
                break;
            }
            untimedEnd = segment.endOffset();
        }
        return nowMs - log.lastNowMs > ageMs ? untimedEnd : expiredEnd;
    }

    void raiseTo(long offset) {
        if (offset > log.endOffset) {
            throw new IllegalArgumentException(offset + " is above " + log.endOffset);
        }
        if (offset > log.startOffset) {
            log.startOffset = offset;
            log.startProducers = log.producers.below(offset).encodeSnapshot();
        }
    }

    Optional<StartRecord> begin() {
        return log.isAtRest() && log.startOffset > log.recordedStart
                ? Optional.of(
                        new StartRecord(
                                log.stateFiles,
                                log.generation,
                                new StateFiles.Snapshot(log.startOffset, log.startProducers)))
                : Optional.empty();
    }

    long complete(StartRecord written) {
        var failure = written.failure();
        if (failure != null && !log.closed && !LogContents.isPassing(failure)) {
            throw log.fail(failure);
        }
        // A reset has its own start written down, and what was begun before it is dropped.
        if (written.isWritten() && written.offset() <= log.startOffset) {
            log.recordedStart = Math.max(log.recordedStart, written.offset());
        }
        return log.recordedStart;
    }

    boolean removeSome() {
        for (var removed = 0; removed < SEGMENTS_A_TURN; removed++) {
            if (!isFirstExpired()) {
                return false;
            }
            try {
                log.dropFirst();
            } catch (LogException e) {
                throw LogContents.isPassing(e) ? e : log.fail(e);
            }
        }
        return isFirstExpired();
    }

    /// One that a flush has to do with stays until the flush is done.
    private boolean isFirstExpired() {
        if (!log.isAtRest() || log.compaction != null || log.segments.all().isEmpty()) {
            return false;
        }
        var first = log.segments.all().getFirst();
        var isEmpty = first.baseOffset() == first.endOffset();
        return !isEmpty && first.endOffset() <= log.recordedStart && !first.isDirty();
    }
}
