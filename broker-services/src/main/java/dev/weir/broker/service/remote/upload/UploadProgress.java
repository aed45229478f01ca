// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.common.text.DisplayText;
import dev.weir.remote.core.RemoteLogLimits;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// Detects that a partition's uploads are stuck although no request has failed. Not thread-safe.
final class UploadProgress {

    /// The time after which a running job or an unanswered commit counts as stuck.
    static final long MAX_STEP_MS = 30_000;

    /// Thousands of partitions can become due together, so they get this long for their turn.
    static final long WINDOW_MS = 10 * 60_000;

    private record Mark(long timeMs, long version, long backlogBytes) {}

    private @Nullable Mark windowStart;
    private @Nullable Mark proposed;
    private boolean isBehind;

    /// Returns why the uploads are stuck, or empty if they are not.
    ///
    /// @param isWaiting whether an upload or the verification is due
    /// @param jobAgeMs how long the current job has run; 0 if none runs
    Optional<String> update(
            long version,
            long backlogBytes,
            boolean isWaiting,
            boolean hasProposal,
            long jobAgeMs,
            long nowMs) {
        var now = new Mark(nowMs, version, backlogBytes);
        if (!isWaiting || windowStart == null) {
            windowStart = isWaiting ? now : null;
            isBehind = false;
        } else if (nowMs - windowStart.timeMs >= WINDOW_MS) {
            isBehind =
                    version == windowStart.version
                            || backlogBytes
                                    > windowStart.backlogBytes
                                            + 4L * RemoteLogLimits.MAX_OBJECT_BYTES;
            windowStart = now;
        }
        if (!hasProposal || proposed == null || proposed.version != version) {
            proposed = hasProposal ? now : null;
        } else if (nowMs - proposed.timeMs >= MAX_STEP_MS) {
            return Optional.of(
                    "the controller has not accepted an upload for "
                            + DisplayText.roundedDuration(nowMs - proposed.timeMs));
        }
        if (isWaiting && jobAgeMs >= MAX_STEP_MS) {
            return Optional.of(
                    "an upload has waited "
                            + DisplayText.roundedDuration(jobAgeMs)
                            + " for the object store, the disk or memory");
        }
        return isBehind
                ? Optional.of("records arrive faster than they are uploaded")
                : Optional.empty();
    }
}
