// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.wire;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.OffsetQuery;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// Converts offset lookups to and from the `ListOffsets` RPC.
public final class ListOffsetsCodec {

    private ListOffsetsCodec() {}

    /// Sends a lookup to another node; see [PeerClient#call].
    public static CompletableFuture<ListOffsetsOutcome.Found> call(
            PeerClient peers,
            int nodeId,
            RequestContext caller,
            RouteTarget target,
            OffsetQuery query) {
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(TopicRefs.ref(target.partition().topicId()))
                        .setPartition(target.partition().partition())
                        .setIsolationLevel(IsolationLevelProtos.toProto(query.isolation()))
                        .setPosition(
                                StartPositionProtos.toProto(new ReadStartPosition.Lookup(query)));
        target.errors().requestEpoch().ifPresent(request::setLeaderEpoch);
        return peers.call(
                nodeId,
                caller,
                FetchServiceGrpc.getListOffsetsMethod(),
                request.build(),
                ListOffsetsCodec::found);
    }

    /// Returns the query in a request.
    ///
    /// @throws ApiException `INVALID_REQUEST` if the position is not earliest, latest or a
    ///   timestamp
    public static OffsetQuery query(ListOffsetsRequest request) {
        var isolation = IsolationLevelProtos.fromProto(request.getIsolationLevelValue());
        if (StartPositionProtos.fromProto("position", request.getPosition(), isolation)
                instanceof ReadStartPosition.Lookup(var query)) {
            return query;
        }
        throw new ApiException(
                ApiError.badField("position", "must be earliest, latest or timestamp_ms"));
    }

    public static ListOffsetsResponse response(ListOffsetsOutcome.Found found) {
        var response =
                ListOffsetsResponse.newBuilder()
                        .setOffset(found.offset())
                        .setLeaderEpoch(found.leaderEpoch())
                        .setLogStartOffset(found.logStartOffset())
                        .setHighWatermark(found.highWatermark())
                        .setLastStableOffset(found.lastStableOffset());
        found.timestampMs().ifPresent(response::setTimestampMs);
        return response.build();
    }

    private static ListOffsetsOutcome.Found found(ListOffsetsResponse response) {
        return new ListOffsetsOutcome.Found(
                response.getOffset(),
                response.hasTimestampMs()
                        ? OptionalLong.of(response.getTimestampMs())
                        : OptionalLong.empty(),
                response.getLeaderEpoch(),
                response.getLogStartOffset(),
                response.getHighWatermark(),
                response.getLastStableOffset());
    }
}
