// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import java.util.OptionalLong;

/// Decides when a partition's records are due for an upload: when they fill an object, have waited
/// for the upload interval, or exceed the local retention. Not thread-safe.
final class UploadSchedule {

    /// Keeps sums of times from overflowing.
    private static final long MAX_WAIT_MS = 1L << 50;

    private final RemoteLogLimits limits;
    private OptionalLong waitingSinceMs = OptionalLong.empty();
    private long lastUploadMs = Long.MIN_VALUE;

    /// The offsets between these two have no batches, because compaction removed them.
    private long emptyFromOffset = -1;

    private long emptyToOffset = -1;

    /// Records that the leader inherits count as waiting since their timestamp. Otherwise frequent
    /// elections would keep them from ever becoming due.
    UploadSchedule(RemoteLogLimits limits, RemoteLogFacts facts) {
        this.limits = limits;
        long offset = facts.uploadOffset();
        facts.local().segments().stream()
                .filter(each -> each.endOffset() > offset)
                .findFirst()
                .ifPresent(
                        first ->
                                waitingSinceMs =
                                        OptionalLong.of(
                                                facts.nowMs()
                                                        - Math.clamp(
                                                                facts.wallMs()
                                                                        - first.maxTimestampMs(),
                                                                0,
                                                                MAX_WAIT_MS)));
    }

    /// Returns the monotonic time at which an upload is due, or [Long#MAX_VALUE] without a backlog.
    long dueMs(RemoteLogFacts facts) {
        var settings = facts.settings();
        var local = facts.local();
        long offset = facts.uploadOffset();
        if (!settings.isUploading() || offset >= local.endOffset()) {
            waitingSinceMs = OptionalLong.empty();
            return Long.MAX_VALUE;
        }
        if (offset >= local.stableOffset()
                || (offset == emptyFromOffset && local.stableOffset() == emptyToOffset)) {
            return Long.MAX_VALUE;
        }
        long sinceMs = waitingSinceMs.orElse(facts.nowMs());
        waitingSinceMs = OptionalLong.of(sinceMs);
        if (facts.backlogBytes() >= limits.objectBytes()) {
            return facts.nowMs();
        }
        var retention = settings.localRetention();
        long retentionWaitMs =
                local.retainedStartOffset(retention, facts.expiryWallMs()) > offset
                        ? 0
                        : retention.ageMs() < 0
                                ? MAX_WAIT_MS
                                : Math.min(retention.ageMs(), MAX_WAIT_MS);
        // Any topic's owner can set a tiny local retention, which must not flood the controller.
        return Math.min(
                sinceMs + Math.min(settings.uploadIntervalMs(), MAX_WAIT_MS),
                Math.max(sinceMs + retentionWaitMs, lastUploadMs + limits.delayMs()));
    }

    /// @param endOffset the end of the uploaded batches
    /// @param isComplete whether no decided batch of `facts` follows
    void onUploaded(RemoteLogFacts facts, long endOffset, boolean isComplete) {
        if (isComplete) {
            lastUploadMs = facts.nowMs();
            waitingSinceMs = OptionalLong.of(facts.nowMs());
            emptyFromOffset = endOffset;
            emptyToOffset = facts.local().stableOffset();
        }
    }
}
