// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.wire;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.SearchResponse;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.cluster.routing.wire.IsolationLevelProtos;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.model.SearchQuery;
import dev.weir.broker.service.fetch.model.TimeRange;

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
                        .setOldestFirst(query.isOldestFirst())
                        .setFromOffset(query.fromOffset())
                        .setBeforeOffset(query.beforeOffset())
                        .setIsolationLevel(IsolationLevelProtos.toProto(query.isolation()))
                        .setSinceMs(query.times().sinceMs())
                        .setUntilMs(query.times().untilMs())
                        .setDecode(query.decodes())
                        .setMaxRecords(query.maxRecords())
                        .setMaxValueBytes(query.maxValueBytes());
        if (!query.filter().isNone()) {
            request.setRecordFilter(FilterProtos.toProto(query.filter()));
        }
        var method = FetchServiceGrpc.getSearchMethod();
        return peers.call(nodeId, caller, method, request.build(), SearchCodec::result);
    }

    /// Returns the query in a request.
    ///
    /// @throws ApiException `INVALID_REQUEST` for a negative limit or the replaced field `filter`
    public static SearchQuery query(SearchRequest request) {
        if (!request.getFilter().isEmpty()) {
            throw new ApiException(
                    ApiError.badField(
                            "filter",
                            "is no longer supported: set words, regex or expression in"
                                    + " record_filter"));
        }
        return new SearchQuery(
                FilterProtos.fromProto(request.getRecordFilter()),
                request.getFromOffset(),
                request.hasBeforeOffset() ? request.getBeforeOffset() : Long.MAX_VALUE,
                new TimeRange(
                        request.hasSinceMs() ? request.getSinceMs() : Long.MIN_VALUE,
                        request.hasUntilMs() ? request.getUntilMs() : Long.MAX_VALUE),
                request.getOldestFirst(),
                request.getMaxRecords(),
                request.getMaxValueBytes(),
                IsolationLevelProtos.fromProto(request.getIsolationLevelValue()),
                request.getDecode());
    }

    public static SearchResponse response(SearchQuery.Result result) {
        var response =
                SearchResponse.newBuilder()
                        .addAllRecords(result.records().stream().map(RecordProtos::of).toList())
                        .setNextFromOffset(result.nextFromOffset())
                        .setNextBeforeOffset(result.nextBeforeOffset())
                        .setEnded(result.isEnded())
                        .setSearchedBytes(result.searchedBytes())
                        .setSearchedRecords(result.searchedRecords())
                        .setSkippedRecords(result.counts().tooExpensiveRecords())
                        .setFilterCounts(FilterProtos.toProto(result.counts()))
                        .setLogStartOffset(result.logStartOffset())
                        .setHighWatermark(result.highWatermark())
                        .setLastStableOffset(result.lastStableOffset());
        result.searchedBackToMs().ifPresent(response::setSearchedBackToMs);
        result.searchedForwardToMs().ifPresent(response::setSearchedForwardToMs);
        return response.build();
    }

    private static SearchQuery.Result result(SearchResponse response) {
        return new SearchQuery.Result(
                response.getRecordsList().stream().map(RecordProtos::decode).toList(),
                response.getNextFromOffset(),
                response.getNextBeforeOffset(),
                response.getEnded(),
                response.getSearchedBytes(),
                response.getSearchedRecords(),
                FilterProtos.fromProto(response.getFilterCounts()),
                response.hasSearchedBackToMs()
                        ? OptionalLong.of(response.getSearchedBackToMs())
                        : OptionalLong.empty(),
                response.hasSearchedForwardToMs()
                        ? OptionalLong.of(response.getSearchedForwardToMs())
                        : OptionalLong.empty(),
                response.getLogStartOffset(),
                response.getHighWatermark(),
                response.getLastStableOffset());
    }
}
