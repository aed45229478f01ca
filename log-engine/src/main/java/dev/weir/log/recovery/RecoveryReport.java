// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import java.util.List;

/// A summary of the recovery of a partition's log: the resulting offsets, and what was truncated,
/// repaired or deleted.
///
/// @param logStartOffset the first offset of the recovered log
/// @param logEndOffset the end of the recovered log, exclusive; all records below it are durable
/// @param recoveryPoint the offset below which the log was known to be durable before recovery
/// @param scannedBytes the number of bytes that were read and verified
/// @param findings the differences from the state that a clean shutdown leaves
public record RecoveryReport(
        long logStartOffset,
        long logEndOffset,
        long recoveryPoint,
        long scannedBytes,
        List<Finding> findings) {

    /// One irregularity that recovery found, and how it was handled.
    ///
    /// @param file the name of the file without its directory, or empty for the log as a whole
    /// @param rule a code, usually a [SegmentRecoveryPolicy.Rule] such as `TRUNCATE_TORN_TAIL`
    /// @param detail a description for log messages, with offsets and sizes
    public record Finding(String file, String rule, String detail) {}

    /// Copies the list.
    public RecoveryReport {
        findings = List.copyOf(findings);
    }
}
