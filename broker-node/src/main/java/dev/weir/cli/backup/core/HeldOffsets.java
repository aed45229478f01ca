// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

/// Records that the group offsets of a backup are older than its last run.
///
/// @param readAtMs the start of the run that read them, in milliseconds since the Unix epoch; 0 if
///   all groups are at the start of their partitions
/// @param failure why the last run could not read the offsets; null if it could
/// @param pending newer offsets, which a later run uses once it has copied their records
public record HeldOffsets(
        long readAtMs, @Nullable String failure, @Nullable PendingOffsets pending) {}
