// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.ListGroupsRequest;
import dev.weir.api.v1.ListGroupsResponse;
import dev.weir.api.v1.PartitionRef;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.group.GroupApiErrors;
import dev.weir.broker.group.GroupDetails;
import dev.weir.broker.group.RemoteCoordinatorClient;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupSummary;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.RemoteQuery;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;

import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Sends group admin requests (describe, delete, set offsets, list) to coordinators on other nodes,
/// using the same `GroupService` gRPC API as clients.
public record GrpcRemoteGroupClient(PeerChannels peers) implements RemoteCoordinatorClient {

    private static final long LIST_TIMEOUT_MS = 2_000;

    @Override
    public RemoteQuery<GroupDetails> describe(String group) {
        var request = DescribeGroupRequest.newBuilder().setGroup(group).build();
        return (node, observer) ->
                GroupServiceGrpc.newStub(node)
                        .describeGroup(
                                request,
                                new MappingObserver<>(
                                        observer, GroupDescriptionMessages::fromMessage));
    }

    @Override
    public RemoteQuery<Void> delete(String group) {
        var request = DeleteGroupRequest.newBuilder().setGroup(group).build();
        return (node, observer) ->
                GroupServiceGrpc.newStub(node)
                        .deleteGroup(request, new MappingObserver<>(observer, _ -> null));
    }

    @Override
    public RemoteQuery<Void> setOffsets(
            String group,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            SortedSet<TopicIdPartition> removed) {
        var request = CommitOffsetsRequest.newBuilder().setGroup(group);
        offsets.forEach(
                (partition, committed) ->
                        request.addOffsets(
                                GroupOffset.newBuilder()
                                        .setTopic(TopicRefs.ref(partition.topicId()))
                                        .setPartition(partition.partition())
                                        .setOffset(committed.offset())
                                        .setMetadata(committed.metadata())));
        for (var partition : removed) {
            request.addRemoved(
                    PartitionRef.newBuilder()
                            .setTopic(TopicRefs.ref(partition.topicId()))
                            .setPartition(partition.partition()));
        }
        return (node, observer) ->
                GroupServiceGrpc.newStub(node)
                        .commitOffsets(request.build(), new MappingObserver<>(observer, _ -> null));
    }

    @Override
    public CompletableFuture<List<GroupSummary>> list(int nodeId, RequestContext caller) {
        var result = new CompletableFuture<List<GroupSummary>>();
        var channel = peers.channelTo(nodeId);
        if (channel.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new ApiException(GroupApiErrors.coordinatorUnavailable(nodeId)));
        }
        var stub =
                GroupServiceGrpc.newStub(
                                ClientInterceptors.intercept(
                                        channel.get(), ContextHeader.interceptor(caller)))
                        .withDeadlineAfter(LIST_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        // Use the root context, so that cancellation of the current thread's call does not cancel
        // this one.
        Context.ROOT.run(
                () ->
                        stub.listGroups(
                                ListGroupsRequest.getDefaultInstance(),
                                new ListGroupsObserver(nodeId, result)));
        return result;
    }

    private record ListGroupsObserver(int nodeId, CompletableFuture<List<GroupSummary>> result)
            implements StreamObserver<ListGroupsResponse> {

        @Override
        public void onNext(ListGroupsResponse response) {
            result.complete(
                    response.getGroupsList().stream()
                            .map(GroupDescriptionMessages::fromMessage)
                            .toList());
        }

        @Override
        public void onError(Throwable failure) {
            result.completeExceptionally(
                    new ApiException(GroupApiErrors.coordinatorUnavailable(nodeId)));
        }

        @Override
        public void onCompleted() {
            // onNext has already handled the response.
        }
    }

    /// Converts each response with `mapper` and passes it on.
    private record MappingObserver<Q, A>(StreamObserver<A> observer, Function<Q, A> mapper)
            implements StreamObserver<Q> {

        @Override
        public void onNext(Q response) {
            observer.onNext(mapper.apply(response));
        }

        @Override
        public void onError(Throwable failure) {
            observer.onError(failure);
        }

        @Override
        public void onCompleted() {
            observer.onCompleted();
        }
    }
}
