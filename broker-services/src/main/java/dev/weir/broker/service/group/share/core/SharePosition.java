// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.OptionalLong;

/// How far a share group has got in one partition, as the precondition of a reset.
///
/// @param startOffset the oldest unfinished offset; empty if the group has not started
/// @param totalFinished the records that were accepted or given up since the last reset. Workers
///   can finish records without moving the start offset
public record SharePosition(OptionalLong startOffset, long totalFinished) {

    /// The position in a partition where the group has not started.
    public static final SharePosition NOT_STARTED = new SharePosition(OptionalLong.empty(), 0);

    static SharePosition of(ShareGroupSnapshot.PartitionState state) {
        var totals = state.totals();
        return new SharePosition(
                state.nextOffset() < 0
                        ? OptionalLong.empty()
                        : OptionalLong.of(state.startOffset()),
                totals.accepted() + totals.deadLettered() + totals.discarded());
    }

    /// Returns whether a reset to `offset` would change nothing.
    boolean isResetTo(long offset) {
        return startOffset.equals(OptionalLong.of(offset)) && totalFinished == 0;
    }
}
