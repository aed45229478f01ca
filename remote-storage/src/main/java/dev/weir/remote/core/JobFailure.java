// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import org.jspecify.annotations.Nullable;

/// Consecutive failures of a job. Times are monotonic.
///
/// @param reason the latest error
/// @param sinceMs the time of the first failure
/// @param retryMs the earliest time of the next attempt
public record JobFailure(String reason, int count, long sinceMs, long retryMs) {

    /// Returns the state after one more failure.
    public static JobFailure after(
            @Nullable JobFailure previous, String reason, RemoteLogLimits limits, long nowMs) {
        int count = previous == null ? 1 : previous.count + 1;
        return new JobFailure(
                reason,
                count,
                previous == null ? nowMs : previous.sinceMs,
                nowMs + limits.backoffMs(count));
    }
}
