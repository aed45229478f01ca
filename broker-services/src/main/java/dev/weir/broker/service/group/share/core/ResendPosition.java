// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.OptionalInt;
import java.util.function.LongFunction;

/// The position in a partition of the dead-letter topic up to which a share group's dead letters
/// have been sent back to their source partitions.
///
/// @param offset the first offset that has not been resent
/// @param leaderEpoch the epoch of the batch that contained the preceding offset, which shows
///   whether the log still has the same letters; empty if unknown
public record ResendPosition(long offset, OptionalInt leaderEpoch) {

    /// Returns whether the log still has the letters that were resent. Two logs that have the same
    /// epoch at an offset are equal up to that offset, however many elections separate them.
    ///
    /// @param epochAt returns the epoch of the batch that now contains an offset, if there is one
    public boolean isValid(LongFunction<OptionalInt> epochAt) {
        return leaderEpoch.isPresent() && leaderEpoch.equals(epochAt.apply(offset - 1));
    }
}
