// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.cluster.routing.wire.IsolationLevelProtos;
import dev.weir.broker.cluster.routing.wire.StartPositionProtos;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.ReadQuery;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Converts a [ReadQuery] and its result to and from the protobuf messages of the unary `Read` RPC.
public final class ReadCodec {

    private ReadCodec() {}

    /// Sends a read to another node; see [PeerClient#call].
    public static CompletableFuture<ReadQuery.Result> call(
            PeerClient peers,
            int nodeId,
            RequestContext caller,
            RouteTarget target,
            ReadQuery query) {
        var request =
                ReadRequest.newBuilder()
                        .setTopic(TopicRefs.ref(target.partition().topicId()))
                        .setPartition(target.partition().partition())
                        .setStart(StartPositionProtos.toProto(query.start()))
                        .setIsolationLevel(IsolationLevelProtos.toProto(query.isolation()))
                        .setDecode(query.decodes())
                        .setMaxRecords(query.maxRecords())
                        .setMaxBytes(query.maxBytes())
                        .setMaxWaitMs(query.maxWaitMs());
        target.errors().requestEpoch().ifPresent(request::setLeaderEpoch);
        if (!query.filter().isNone()) {
            request.setRecordFilter(FilterProtos.toProto(query.filter()));
        }
        var method = FetchServiceGrpc.getReadMethod();
        return peers.call(nodeId, caller, method, request.build(), ReadCodec::result);
    }

    /// Returns the query in a request.
    ///
    /// @throws ApiException `INVALID_REQUEST` if the start is missing or a limit is negative
    public static ReadQuery query(ReadRequest request) {
        var isolation = IsolationLevelProtos.fromProto(request.getIsolationLevelValue());
        var start = StartPositionProtos.fromProto("start", request.getStart(), isolation);
        return new ReadQuery(
                start,
                request.getMaxRecords(),
                request.getMaxBytes(),
                request.getMaxWaitMs(),
                isolation,
                FilterProtos.fromProto(request.getRecordFilter()),
                request.getDecode());
    }

    public static ReadResponse response(ReadQuery.Result result) {
        var response =
                ReadResponse.newBuilder()
                        .addAllRecords(result.records().stream().map(RecordProtos::wrap).toList())
                        .setNextOffset(result.nextOffset())
                        .setHighWatermark(result.bounds().highWatermark())
                        .setLastStableOffset(result.bounds().lastStableOffset())
                        .setLogStartOffset(result.bounds().logStartOffset())
                        .setLeaderEpoch(result.bounds().leaderEpoch())
                        .setFilteredBytes(result.filteredBytes());
        result.counts().map(FilterProtos::toProto).ifPresent(response::setFilterCounts);
        return response.build();
    }

    private static ReadQuery.Result result(ReadResponse response) {
        return new ReadQuery.Result(
                response.getRecordsList().stream().map(RecordProtos::decode).toList(),
                response.getNextOffset(),
                new ReadBounds(
                        response.getHighWatermark(),
                        response.getLastStableOffset(),
                        response.getLogStartOffset(),
                        response.getLeaderEpoch()),
                response.hasFilterCounts()
                        ? Optional.of(FilterProtos.fromProto(response.getFilterCounts()))
                        : Optional.empty(),
                response.getFilteredBytes());
    }
}
