// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import java.util.OptionalInt;

/// A read of committed records.
///
/// @param offset first offset wanted
/// @param maxBytes how much to give, in bytes; the first batch is given even when it is larger
/// @param leaderEpoch highest leader epoch the reader has seen; a lower leader refuses
/// @param waitForData `true` to be parked until something at or above `offset` is committed;
///   `false` to get an empty answer at once
/// @param allowFollower whether a follower may answer too, with what it knows to be committed
public record FetchParams(
        long offset,
        int maxBytes,
        OptionalInt leaderEpoch,
        boolean waitForData,
        boolean allowFollower) {

    public FetchParams {
        if (maxBytes < 1) {
            throw new IllegalArgumentException("bytesMax " + maxBytes + " < 1");
        }
    }

    /// A read from the leader.
    public FetchParams(long offset, int maxBytes, OptionalInt leaderEpoch, boolean waitForData) {
        this(offset, maxBytes, leaderEpoch, waitForData, false);
    }
}
