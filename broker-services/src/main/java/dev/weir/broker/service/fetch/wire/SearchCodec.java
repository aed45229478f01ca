// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.cluster.routing.wire.IsolationLevelProtos;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.model.SearchQuery;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// Converts the requests and responses of the `Search` RPC to and from protobuf, and makes this
/// call to other nodes. The RPC finds the records of a partition that match a filter.
public final class SearchCodec {

    private SearchCodec() {}

    /// Sends a search to another node; see [PeerClient#call].
    public static CompletableFuture<SearchQuery.Result> call(
            PeerClient peers,
            int nodeId,
            RequestContext caller,
            RouteTarget target,
            SearchQuery query) {
        var request =
                SearchRequest.newBuilder()
                        .setTopic(TopicRefs.ref(target.partition().topicId()))
                        .setPartition(target.partition().partition())
                        .setFilter(query.filter())
                        .setBeforeOffset(query.beforeOffset())
                        .setIsolationLevel(IsolationLevelProtos.toProto(query.isolation()))
                        .setSinceMs(query.sinceMs())
                        .setMaxRecords(query.maxRecords())
                        .setMaxValueBytes(query.maxValueBytes());
        var method = FetchServiceGrpc.getSearchMethod();
        return peers.call(nodeId, caller, method, request.build(), SearchCodec::result);
    }

    /// Returns the query in a request.
    ///
    /// @throws ApiException if a limit or the filter is invalid
    public static SearchQuery query(SearchRequest request) {
        return new SearchQuery(
                request.getFilter(),
                request.hasBeforeOffset() ? request.getBeforeOffset() : Long.MAX_VALUE,
                request.hasSinceMs() ? request.getSinceMs() : Long.MIN_VALUE,
                request.getMaxRecords(),
                request.getMaxValueBytes(),
                IsolationLevelProtos.fromProto(request.getIsolationLevelValue()));
    }

    public static SearchResponse response(SearchQuery.Result result) {
        var response =
                SearchResponse.newBuilder()
                        .addAllRecords(result.records().stream().map(RecordProtos::of).toList())
                        .setNextBeforeOffset(result.nextBeforeOffset())
                        .setEnded(result.isEnded())
                        .setSearchedBytes(result.searchedBytes())
                        .setSearchedRecords(result.searchedRecords())
                        .setSkippedRecords(result.skippedRecords())
                        .setLogStartOffset(result.logStartOffset())
                        .setHighWatermark(result.highWatermark())
                        .setLastStableOffset(result.lastStableOffset());
        result.searchedBackToMs().ifPresent(response::setSearchedBackToMs);
        return response.build();
    }

    private static SearchQuery.Result result(SearchResponse response) {
        return new SearchQuery.Result(
                response.getRecordsList().stream().map(RecordProtos::decode).toList(),
                response.getNextBeforeOffset(),
                response.getEnded(),
                response.getSearchedBytes(),
                response.getSearchedRecords(),
                response.getSkippedRecords(),
                response.hasSearchedBackToMs()
                        ? OptionalLong.of(response.getSearchedBackToMs())
                        : OptionalLong.empty(),
                response.getLogStartOffset(),
                response.getHighWatermark(),
                response.hasLastStableOffset()
                        ? response.getLastStableOffset()
                        : response.getHighWatermark());
    }
}
