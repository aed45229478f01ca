// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.compaction.CompactionBacklog;

/// Detects that the compaction of one log does not keep up.
///
/// A busy log may always have a backlog, and a large log may need hours to compact its backlog.
/// Neither is a problem. The monitor therefore remembers one backlog, the *baseline*, until
/// compaction has cleared it. A log is behind if:
///
/// - the baseline has lasted [#GRACE_MS], and the backlog has grown by half;
/// - the previous baseline took at least that long to clear, and the backlog grew in that time and
///   has not shrunk since; or
/// - no compaction pass has succeeded for [#STALL_MS].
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
