// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.status;

import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.DescribeGroupProgressRequest;
import dev.weir.api.v1.DescribeGroupProgressResponse;
import dev.weir.api.v1.DescribeNodesRequest;
import dev.weir.api.v1.DescribeNodesResponse;
import dev.weir.api.v1.ListChangesRequest;
import dev.weir.api.v1.ListChangesResponse;
import dev.weir.api.v1.ListConnectionsRequest;
import dev.weir.api.v1.ListConnectionsResponse;
import dev.weir.api.v1.SearchGroupsRequest;
import dev.weir.api.v1.SearchGroupsResponse;
import dev.weir.api.v1.SearchTopicsRequest;
import dev.weir.api.v1.SearchTopicsResponse;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.operations.diagnostics.health.HealthService;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusService;
import dev.weir.broker.operations.diagnostics.status.ConnectionListService;
import dev.weir.broker.operations.diagnostics.status.GroupSearch;
import dev.weir.broker.operations.diagnostics.status.SearchQuery;
import dev.weir.broker.operations.diagnostics.status.TopicSearch;
import dev.weir.broker.operations.diagnostics.status.model.ChangeQuery;
import dev.weir.broker.operations.diagnostics.status.model.ConnectionQuery;
import dev.weir.broker.operations.diagnostics.status.wire.ListChangesCodec;
import dev.weir.broker.operations.diagnostics.status.wire.ListConnectionsCodec;

import io.grpc.stub.StreamObserver;

/// Implements the `weir.v1.ClusterStatusService` gRPC API: node descriptions, topic and group
/// searches, group lag, the history of metadata changes, and client connections.
public final class ClusterStatusGrpcHandler
        extends ClusterStatusServiceGrpc.ClusterStatusServiceImplBase {

    private static final int DEFAULT_ROWS = 100;
    private static final int DEFAULT_CHANGES = 50;
    private static final int MAX_ROWS = 1_000;

    private final ClusterStatusService statusService;
    private final HealthService health;
    private final ConnectionListService connections;
    private final UnaryCallExecutor calls;

    public ClusterStatusGrpcHandler(
            ClusterStatusService statusService,
            HealthService health,
            ConnectionListService connections,
            UnaryCallExecutor calls) {
        this.connections = connections;
        this.health = health;
        this.statusService = statusService;
        this.calls = calls;
    }

    @Override
    public void describeNodes(
            DescribeNodesRequest request, StreamObserver<DescribeNodesResponse> responseObserver) {
        calls.execute(responseObserver, health::nodes, ClusterStatusMessages::nodes);
    }

    @Override
    public void searchTopics(
            SearchTopicsRequest request, StreamObserver<SearchTopicsResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> statusService.topics(query(request), caller),
                ClusterStatusMessages::topics);
    }

    @Override
    public void searchGroups(
            SearchGroupsRequest request, StreamObserver<SearchGroupsResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> statusService.groups(query(request), request.getTopic(), caller),
                ClusterStatusMessages::groups);
    }

    @Override
    public void describeGroupProgress(
            DescribeGroupProgressRequest request,
            StreamObserver<DescribeGroupProgressResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> statusService.group(request.getGroup(), caller),
                ClusterStatusMessages::progress);
    }

    @Override
    public void listChanges(
            ListChangesRequest request, StreamObserver<ListChangesResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> statusService.changes(query(request), caller),
                ListChangesCodec::response);
    }

    @Override
    public void listConnections(
            ListConnectionsRequest request,
            StreamObserver<ListConnectionsResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> connections.list(query(request), caller),
                ListConnectionsCodec::response);
    }

    private static ConnectionQuery query(ListConnectionsRequest request) {
        return new ConnectionQuery(
                request.getUser(),
                request.getAddress(),
                request.getClientId(),
                request.getNodeId(),
                limit(request.getMax(), DEFAULT_ROWS));
    }

    private static SearchQuery<TopicSearch.Filter, TopicSearch.Order> query(
            SearchTopicsRequest request) {
        return new SearchQuery<>(
                request.getNameContains(),
                enumValue(TopicSearch.Filter.values(), request.getFilterValue(), "filter"),
                enumValue(TopicSearch.Order.values(), request.getOrderValue(), "order"),
                request.getAscending(),
                requireNonNegative("skip", request.getSkip()),
                limit(request.getMax(), DEFAULT_ROWS));
    }

    private static SearchQuery<GroupSearch.Filter, GroupSearch.Order> query(
            SearchGroupsRequest request) {
        return new SearchQuery<>(
                request.getNameContains(),
                enumValue(GroupSearch.Filter.values(), request.getFilterValue(), "filter"),
                enumValue(GroupSearch.Order.values(), request.getOrderValue(), "order"),
                request.getAscending(),
                requireNonNegative("skip", request.getSkip()),
                limit(request.getMax(), DEFAULT_ROWS));
    }

    private static ChangeQuery query(ListChangesRequest request) {
        return new ChangeQuery(
                request.hasBeforeOffset() ? request.getBeforeOffset() : Long.MAX_VALUE,
                limit(request.getMax(), DEFAULT_CHANGES),
                request.getText(),
                request.getUserInitiatedOnly(),
                request.hasUntilMs() ? request.getUntilMs() : Long.MAX_VALUE);
    }

    /// Maps a protobuf enum number to the constant with that ordinal. `ClusterStatusApiTest` checks
    /// that they match.
    private static <E> E enumValue(E[] values, int number, String field) {
        if (number < 0 || number >= values.length) {
            throw new ApiException(ApiError.badField(field, "has an unknown value: " + number));
        }
        return values[number];
    }

    private static int requireNonNegative(String field, int value) {
        if (value < 0) {
            throw new ApiException(ApiError.badField(field, "must be 0 or more, not " + value));
        }
        return value;
    }

    private static int limit(int requested, int defaultValue) {
        return requireNonNegative("max", requested) == 0
                ? defaultValue
                : Math.min(requested, MAX_ROWS);
    }
}
