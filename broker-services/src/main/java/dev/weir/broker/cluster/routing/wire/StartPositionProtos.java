// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.wire;

import dev.weir.api.v1.StartPosition;
import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

/// Converts a consumer's start position between [ReadStartPosition] and its protobuf form.
public final class StartPositionProtos {

    private StartPositionProtos() {}

    /// Converts a protobuf start position.
    ///
    /// @param field the field name to use in the error
    /// @throws ApiException `INVALID_REQUEST` if no position is set
    public static ReadStartPosition fromProto(
            String field, StartPosition position, IsolationLevel isolation) {
        return switch (position.getPositionCase()) {
            case EARLIEST -> new ReadStartPosition.Lookup(new OffsetQuery.Earliest());
            case LATEST -> new ReadStartPosition.Lookup(new OffsetQuery.Latest(isolation));
            case TIMESTAMP_MS ->
                    new ReadStartPosition.Lookup(
                            new OffsetQuery.ForTimestamp(position.getTimestampMs(), isolation));
            case OFFSET -> new ReadStartPosition.At(position.getOffset());
            case POSITION_NOT_SET ->
                    throw new ApiException(
                            ApiError.badField(
                                    field, "must be earliest, latest, offset or timestamp_ms"));
        };
    }

    public static StartPosition toProto(ReadStartPosition start) {
        var position = StartPosition.newBuilder();
        return switch (start) {
            case ReadStartPosition.At(long offset) -> position.setOffset(offset).build();
            case ReadStartPosition.Lookup(OffsetQuery.Earliest _) ->
                    position.setEarliest(true).build();
            case ReadStartPosition.Lookup(OffsetQuery.Latest _) -> position.setLatest(true).build();
            case ReadStartPosition.Lookup(OffsetQuery.ForTimestamp(long timestampMs, _)) ->
                    position.setTimestampMs(timestampMs).build();
            case ReadStartPosition.Lookup(OffsetQuery.MaxTimestamp query) ->
                    throw invalidStart(query);
            case ReadStartPosition.Lookup(OffsetQuery.TierBoundary query) ->
                    throw invalidStart(query);
            case ReadStartPosition.Lookup(OffsetQuery.EndOfEpoch query) ->
                    throw invalidStart(query);
        };
    }

    /// Returns the error for queries that are only run on a local leader and have no protobuf form.
    private static IllegalArgumentException invalidStart(OffsetQuery query) {
        return new IllegalArgumentException(
                "offset query " + query + " cannot be used as a start position");
    }
}
