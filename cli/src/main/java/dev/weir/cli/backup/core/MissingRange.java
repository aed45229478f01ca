// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.common.StableConstants;

import org.jspecify.annotations.Nullable;

/// A range of offsets that `weir backup create` could not copy from a partition. Every later run
/// tries to copy it again.
///
/// @param fromOffset the first missing offset, inclusive
/// @param toOffset the end of the range, exclusive; null if the end of the partition is unknown
/// @param detail the error for [Cause#UNAVAILABLE] and [Cause#NOT_IN_BUCKET]; otherwise empty
public record MissingRange(long fromOffset, @Nullable Long toOffset, Cause cause, String detail) {

    /// The reason why the offsets were not copied.
    @StableConstants
    public enum Cause {
        /// No replica has an intact copy of the batches.
        CORRUPT,
        /// A transaction was open at the first offset. This is not a failure.
        OPEN_TRANSACTION,
        /// The partition was offline, or the caller was not allowed to read it.
        UNAVAILABLE,
        /// The cluster had not yet uploaded the records of a tiered topic. This is not a failure.
        NOT_UPLOADED,
        /// The records of a tiered topic were uploaded, but the bucket no longer has them.
        NOT_IN_BUCKET
    }

    /// Returns the range of corrupt batches.
    public static MissingRange corrupt(long fromOffset, long toOffset) {
        return new MissingRange(fromOffset, toOffset, Cause.CORRUPT, "");
    }

    /// Returns the range from an open transaction to the end of the partition.
    public static MissingRange openTransaction(long fromOffset, long toOffset) {
        return new MissingRange(fromOffset, toOffset, Cause.OPEN_TRANSACTION, "");
    }

    /// Returns the end of the range, exclusive, or `Long.MAX_VALUE` if it is unknown.
    public long limit() {
        return toOffset == null ? Long.MAX_VALUE : toOffset;
    }

    /// Returns whether the range makes a backup incomplete.
    public boolean isFailure() {
        return cause != Cause.OPEN_TRANSACTION && cause != Cause.NOT_UPLOADED;
    }

    MissingRange from(long offset) {
        return new MissingRange(offset, toOffset, cause, detail);
    }

    MissingRange upTo(long offset) {
        return new MissingRange(fromOffset, offset, cause, detail);
    }
}
