// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsOutcome;

/// The readable offset range and leader epoch that a replica reports with every read.
///
/// @param highWatermark the end of the range for `READ_UNCOMMITTED`, exclusive
/// @param lastStableOffset the end of the range for `READ_COMMITTED`, exclusive
/// @param logStartOffset the start of the readable range, inclusive
public record ReadBounds(
        long highWatermark, long lastStableOffset, long logStartOffset, int leaderEpoch) {

    public static ReadBounds of(FetchOutcome.Data data) {
        return new ReadBounds(
                data.highWatermark(),
                data.lastStableOffset(),
                data.logStartOffset(),
                data.leaderEpoch());
    }

    public static ReadBounds of(ListOffsetsOutcome.Found found) {
        return new ReadBounds(
                found.highWatermark(),
                found.lastStableOffset(),
                found.logStartOffset(),
                found.leaderEpoch());
    }
}
