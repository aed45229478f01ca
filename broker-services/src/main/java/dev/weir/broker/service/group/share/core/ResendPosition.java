// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.LongFunction;

/// The position in a partition of the dead-letter topic up to which a share group's dead letters
/// have been sent back to their source partitions.
///
/// @param offset the first offset that has not been resent
/// @param leaderEpoch the epoch of the batch that contained the preceding offset, which shows
///   whether the log still has the same letters; empty if unknown
/// @param claim the letters after the position that may have been appended already
public record ResendPosition(long offset, OptionalInt leaderEpoch, Optional<Claim> claim) {

    /// The position in a partition for which none is stored.
    public static final ResendPosition NONE = new ResendPosition(0, OptionalInt.empty());

    /// A range of letters that is being resent. Every caller appends it with the same producer id,
    /// so that the source partitions store it once.
    ///
    /// @param endOffset the end of the range, exclusive
    /// @param checksum identifies the letters in the range that are appended, and their partitions
    public record Claim(long endOffset, long producerId, int checksum) {}

    /// Creates a position without a claim.
    public ResendPosition(long offset, OptionalInt leaderEpoch) {
        this(offset, leaderEpoch, Optional.empty());
    }

    /// Returns this position with another claim, or with none.
    public ResendPosition withClaim(Optional<Claim> other) {
        return new ResendPosition(offset, leaderEpoch, other);
    }

    /// Returns whether the log still has the letters that were resent. Two logs that have the same
    /// epoch at an offset are equal up to that offset, however many elections separate them.
    ///
    /// @param epochAt returns the epoch of the batch that now contains an offset, if there is one
    public boolean isValid(LongFunction<OptionalInt> epochAt) {
        return leaderEpoch.isPresent() && leaderEpoch.equals(epochAt.apply(offset - 1));
    }
}
