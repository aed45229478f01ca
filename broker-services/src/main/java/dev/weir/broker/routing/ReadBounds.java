// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsOutcome;

/// What a replica says of its log whenever it is read.
///
/// @param highWatermark exclusive end of what may be read
/// @param logStartOffset inclusive start of what is still there
public record ReadBounds(long highWatermark, long logStartOffset, int leaderEpoch) {

    public static ReadBounds of(FetchOutcome.Data data) {
        return new ReadBounds(data.highWatermark(), data.logStartOffset(), data.leaderEpoch());
    }

    public static ReadBounds of(ListOffsetsOutcome.Found found) {
        return new ReadBounds(found.highWatermark(), found.logStartOffset(), found.leaderEpoch());
    }
}
