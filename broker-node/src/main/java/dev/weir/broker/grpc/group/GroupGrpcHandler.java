// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.CommitOffsetsResponse;
import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.DeleteGroupResponse;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.ListGroupsRequest;
import dev.weir.api.v1.ListGroupsResponse;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.group.GroupAdminService;
import dev.weir.broker.group.GroupRouter;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.GrpcReadDependencies;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedPartition;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.concurrent.CompletionStage;

/// Implements the `weir.v1.GroupService` gRPC API. Routes members' streams and group admin requests
/// to the group's coordinator, and serves `Consume` streams.
public final class GroupGrpcHandler extends GroupServiceGrpc.GroupServiceImplBase {

    private final GroupRouter routes;
    private final GrpcReadDependencies context;
    private final UnaryCallExecutor unary;
    private final GroupAdminService admin;
    private final ConsumeStreamFactory consumeStreams;

    /// Creates the handler.
    ///
    /// @param consumeStreams serves `Consume`; null on the internal listener, which does not offer
    ///   it
    public GroupGrpcHandler(
            GroupRouter routes,
            GroupAdminService admin,
            GrpcReadDependencies context,
            UnaryCallExecutor unary,
            ConsumeStreamFactory consumeStreams) {
        this.consumeStreams = consumeStreams;
        this.routes = routes;
        this.context = context;
        this.unary = unary;
        this.admin = admin;
    }

    @Override
    public StreamObserver<ConsumeRequest> consume(
            StreamObserver<ConsumeResponse> responseObserver) {
        return CallerInterceptor.caller().isForwarded()
                ? super.consume(responseObserver)
                : consumeStreams.open(
                        (ServerCallStreamObserver<ConsumeResponse>) responseObserver,
                        CallerInterceptor.caller());
    }

    @Override
    public StreamObserver<JoinRequest> join(StreamObserver<JoinResponse> responseObserver) {
        var call = (ServerCallStreamObserver<JoinResponse>) responseObserver;
        var caller = CallerInterceptor.caller();
        if (caller.isForwarded()) {
            // No flow control is needed here: the proxy at the other end forwards requests only
            // while its member reads the responses.
            call.setOnCancelHandler(() -> {});
            return new GroupMemberStream(
                    routes.coordinator(), routes.metadata()::image, responseObserver);
        }
        var relay = new JoinStreamProxy(routes, context, caller, call);
        relay.start();
        return relay;
    }

    @Override
    public void commitOffsets(
            CommitOffsetsRequest request, StreamObserver<CommitOffsetsResponse> responseObserver) {
        unary.execute(responseObserver, caller -> commit(request, caller));
    }

    private CompletionStage<CommitOffsetsResponse> commit(
            CommitOffsetsRequest request, RequestContext caller) {
        long nowMs = System.currentTimeMillis();
        return admin.setOffsets(
                        request.getGroup(),
                        request.getOffsetsList().stream()
                                .map(
                                        offset ->
                                                new GroupAdminService.OffsetToSet(
                                                        partition(
                                                                offset.getTopic(),
                                                                offset.getPartition()),
                                                        GroupMembershipMessages.offset(
                                                                offset, nowMs)))
                                .toList(),
                        request.getRemovedList().stream()
                                .map(each -> partition(each.getTopic(), each.getPartition()))
                                .toList(),
                        caller)
                .thenApply(_ -> CommitOffsetsResponse.getDefaultInstance());
    }

    private static RequestedPartition partition(TopicRef topic, int number) {
        return new RequestedPartition(TopicRefs.key(topic), number);
    }

    @Override
    public void deleteGroup(
            DeleteGroupRequest request, StreamObserver<DeleteGroupResponse> responseObserver) {
        unary.execute(
                responseObserver,
                caller ->
                        admin.delete(request.getGroup(), caller)
                                .thenApply(_ -> DeleteGroupResponse.getDefaultInstance()));
    }

    @Override
    public void describeGroup(
            DescribeGroupRequest request, StreamObserver<DescribeGroupResponse> responseObserver) {
        unary.execute(
                responseObserver,
                caller ->
                        admin.describe(request.getGroup(), caller)
                                .thenApply(GroupDescriptionMessages::toResponse));
    }

    @Override
    public void listGroups(
            ListGroupsRequest request, StreamObserver<ListGroupsResponse> responseObserver) {
        unary.execute(
                responseObserver,
                caller ->
                        admin.list(caller)
                                .thenApply(
                                        groups ->
                                                ListGroupsResponse.newBuilder()
                                                        .addAllGroups(
                                                                groups.stream()
                                                                        .map(
                                                                                GroupDescriptionMessages
                                                                                        ::listing)
                                                                        .toList())
                                                        .build()));
    }
}
