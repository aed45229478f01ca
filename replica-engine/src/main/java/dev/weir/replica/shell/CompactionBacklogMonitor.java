// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.compaction.CompactionBacklog;

/// Detects when the compaction of one log falls behind.
///
/// Having a *backlog* (data that awaits compaction) is not a problem in itself: a busy log may
/// always have one, and a large one may take hours to compact. The monitor therefore looks for
/// growth. It records the current backlog as the *baseline*, and records a new baseline once all of
/// that data has been compacted. The log is behind in any of these cases:
///
/// - The baseline is at least [#GRACE_MS] old, and the backlog is at least 50% larger than the
///   baseline.
/// - The previous baseline took at least [#GRACE_MS] to compact, and the current baseline is
///   larger. This case applies while the backlog is at least as large as the current baseline.
/// - There is a backlog, and compaction has made no progress for [#STALL_MS].
///
/// Only one thread may call [#observe]. [#isBehind] is thread-safe.
final class CompactionBacklogMonitor {

    static final long GRACE_MS = 15 * 60_000;
    static final long STALL_MS = 2 * 60 * 60_000;

    private CompactionBacklog baseline = CompactionBacklog.NONE;
    private long baselineMs;
    private boolean hasBaselineGrown;
    private long lastStartOffset;
    private long lastProgressMs;
    private volatile boolean isBehind;

    /// Takes a sample. Must be called every few seconds.
    ///
    /// @param nowMs a monotonic time
    void observe(CompactionBacklog backlog, long nowMs) {
        boolean isInterrupted = baseline.isEmpty() || backlog.isEmpty();
        if (isInterrupted || backlog.startOffset() != lastStartOffset) {
            lastStartOffset = backlog.startOffset();
            lastProgressMs = nowMs;
        }
        if (isInterrupted || backlog.startOffset() >= baseline.endOffset()) {
            hasBaselineGrown =
                    !isInterrupted && isLate(nowMs) && backlog.bytes() > baseline.bytes();
            baseline = backlog;
            baselineMs = nowMs;
        }
        isBehind =
                (isLate(nowMs) && 2 * backlog.bytes() >= 3 * baseline.bytes())
                        || (hasBaselineGrown && backlog.bytes() >= baseline.bytes())
                        || nowMs - lastProgressMs >= STALL_MS;
    }

    private boolean isLate(long nowMs) {
        return nowMs - baselineMs >= GRACE_MS;
    }

    boolean isBehind() {
        return isBehind;
    }
}
