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
import dev.weir.api.v1.FetchOffsetsRequest;
import dev.weir.api.v1.FetchOffsetsResponse;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.ListGroupsRequest;
import dev.weir.api.v1.ListGroupsResponse;
import dev.weir.api.v1.PartitionRef;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.consume.ConsumeService;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.broker.service.group.wire.GroupDescriptionMessages;
import dev.weir.broker.service.group.wire.GroupMembershipMessages;
import dev.weir.broker.service.group.wire.GroupOffsetMessages;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.concurrent.CompletionStage;

/// Implements the `weir.v1.GroupService` gRPC API.
public final class GroupGrpcHandler extends GroupServiceGrpc.GroupServiceImplBase {
    private final GroupService groups;
    private final UnaryCallExecutor unary;
    private final OpenStreamRegistry streams;
    private final ConsumeService consume;

    /// Creates the handler.
    ///
    /// @param consume serves `Consume`, which is not offered to other nodes
    public GroupGrpcHandler(
            GroupService groups,
            UnaryCallExecutor unary,
            OpenStreamRegistry streams,
            ConsumeService consume) {
        this.groups = groups;
        this.unary = unary;
        this.streams = streams;
        this.consume = consume;
    }

    @Override
    public StreamObserver<ConsumeRequest> consume(
            StreamObserver<ConsumeResponse> responseObserver) {
        return CallerInterceptor.caller().isForwarded()
                ? super.consume(responseObserver)
                : new GrpcConsumeStream(
                        (ServerCallStreamObserver<ConsumeResponse>) responseObserver,
                        CallerInterceptor.caller(),
                        consume);
    }

    @Override
    public StreamObserver<JoinRequest> join(StreamObserver<JoinResponse> responseObserver) {
        var call = (ServerCallStreamObserver<JoinResponse>) responseObserver;
        var caller = CallerInterceptor.caller();
        return new JoinStream(call, caller, groups, streams, unary.resources().meters(caller));
    }

    @Override
    public void commitOffsets(
            CommitOffsetsRequest request, StreamObserver<CommitOffsetsResponse> responseObserver) {
        unary.execute(responseObserver, caller -> commit(request, caller));
    }

    private CompletionStage<CommitOffsetsResponse> commit(
            CommitOffsetsRequest request, RequestContext caller) {
        var offsets = GroupMembershipMessages.offsets(request.getOffsetsList());
        var removed = request.getRemovedList().stream().map(GroupGrpcHandler::partition).toList();
        return groups.offsets()
                .alter(
                        request.getGroup(),
                        offsets,
                        removed,
                        request.getIsReset(),
                        GroupOffsetMessages.expected(request),
                        caller)
                .thenApply(
                        changes ->
                                CommitOffsetsResponse.newBuilder()
                                        .addAllChanges(GroupOffsetMessages.encodeChanges(changes))
                                        .build());
    }

    @Override
    public void fetchOffsets(
            FetchOffsetsRequest request, StreamObserver<FetchOffsetsResponse> responseObserver) {
        unary.execute(
                responseObserver,
                caller -> {
                    var partitions =
                            request.getPartitionsList().stream()
                                    .map(GroupGrpcHandler::partition)
                                    .toList();
                    return groups.offsets().fetchStable(request.getGroup(), partitions, caller);
                },
                GroupOffsetMessages::toResponse);
    }

    private static RequestedPartition partition(PartitionRef ref) {
        return new RequestedPartition(TopicRefs.key(ref.getTopic()), ref.getPartition());
    }

    @Override
    public void deleteGroup(
            DeleteGroupRequest request, StreamObserver<DeleteGroupResponse> responseObserver) {
        unary.execute(
                responseObserver,
                caller ->
                        groups.delete(request.getGroup(), caller)
                                .thenApply(_ -> DeleteGroupResponse.getDefaultInstance()));
    }

    @Override
    public void describeGroup(
            DescribeGroupRequest request, StreamObserver<DescribeGroupResponse> responseObserver) {
        unary.execute(
                responseObserver,
                caller ->
                        groups.describe(request.getGroup(), caller)
                                .thenApply(GroupDescriptionMessages::toResponse));
    }

    @Override
    public void listGroups(
            ListGroupsRequest request, StreamObserver<ListGroupsResponse> responseObserver) {
        unary.execute(
                responseObserver,
                caller -> groups.list(caller).thenApply(GroupGrpcHandler::listing));
    }

    private static ListGroupsResponse listing(List<GroupSummary> groups) {
        var response = ListGroupsResponse.newBuilder();
        groups.forEach(group -> response.addGroups(GroupDescriptionMessages.listing(group)));
        return response.build();
    }
}
