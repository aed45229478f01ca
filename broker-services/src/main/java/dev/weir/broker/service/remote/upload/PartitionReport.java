// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.remote.core.JobFailure;
import dev.weir.remote.core.LostOffsets;
import dev.weir.remote.core.RemoteLogStatus;

import java.util.Optional;
import java.util.OptionalLong;

/// The problems of one remote log. Immutable.
///
/// @param name the topic's name and the partition's number
/// @param stuck why uploads make no progress
/// @param conflict why the leader may not change the remote log
/// @param cleanupError why objects cannot be deleted or repaired
/// @param isLocalRetentionSuspended whether uploaded records stay on the disks
record PartitionReport(
        String name,
        Optional<String> stuck,
        Optional<String> conflict,
        Optional<String> cleanupError,
        Optional<LostOffsets> lost,
        boolean isLocalRetentionSuspended) {

    /// Stores fail single requests routinely, and a deposed leader briefly sees a conflict.
    private static final long MIN_FAILURE_MS = 5_000;

    /// @param stall the result of [UploadProgress#update]
    /// @param suspendedMs how long local retention has been suspended; empty if it is not
    static PartitionReport of(
            String name,
            RemoteLogStatus status,
            Optional<String> stall,
            OptionalLong suspendedMs,
            long nowMs) {
        var error = lasting(status.updateFailure(), nowMs);
        var cleanupError = lasting(status.cleanupFailure(), nowMs);
        if (error.isEmpty()
                && cleanupError.isEmpty()
                && status.lost().filter(LostOffsets::isRecoverable).isEmpty()
                && suspendedMs.orElse(0) >= UploadProgress.WINDOW_MS) {
            cleanupError =
                    Optional.of("the leader has not finished its search for missing objects");
        }
        return new PartitionReport(
                name,
                error.or(() -> stall),
                status.conflict().filter(_ -> error.isPresent()),
                cleanupError,
                status.lost(),
                suspendedMs.isPresent());
    }

    /// Returns the reason of a failure that has lasted long enough to be reported.
    static Optional<String> lasting(Optional<JobFailure> failure, long nowMs) {
        return failure.filter(each -> nowMs - each.sinceMs() >= MIN_FAILURE_MS)
                .map(JobFailure::reason);
    }

    boolean hasProblem() {
        return stuck.isPresent() || cleanupError.isPresent() || lost.isPresent();
    }
}
