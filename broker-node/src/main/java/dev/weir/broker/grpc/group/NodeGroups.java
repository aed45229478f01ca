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
import dev.weir.broker.group.GroupDescription;
import dev.weir.broker.group.GroupErrors;
import dev.weir.broker.group.RemoteGroups;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupSummary;
import dev.weir.broker.net.ForwardHeaders;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.Remote;
import dev.weir.broker.security.Principal;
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

/// Asks other nodes about groups, by the service that clients use, too.
///
/// @param peers connections to other nodes
public record NodeGroups(PeerChannels peers) implements RemoteGroups {

    /// How long other nodes may take to tell their groups.
    private static final long LISTING_MS = 2_000;

    @Override
    public Remote<GroupDescription> describe(String group) {
        var request = DescribeGroupRequest.newBuilder().setGroup(group).build();
        return (node, answer) ->
                GroupServiceGrpc.newStub(node)
                        .describeGroup(request, new Mapped<>(answer, GroupViews::read));
    }

    @Override
    public Remote<Void> delete(String group) {
        var request = DeleteGroupRequest.newBuilder().setGroup(group).build();
        return (node, answer) ->
                GroupServiceGrpc.newStub(node)
                        .deleteGroup(request, new Mapped<>(answer, _ -> null));
    }

    @Override
    public Remote<Void> setOffsets(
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
        return (node, answer) ->
                GroupServiceGrpc.newStub(node)
                        .commitOffsets(request.build(), new Mapped<>(answer, _ -> null));
    }

    @Override
    public CompletableFuture<List<GroupSummary>> list(int nodeId, Principal principal) {
        var listed = new CompletableFuture<List<GroupSummary>>();
        var channel = peers.to(nodeId);
        if (channel.isEmpty()) {
            return CompletableFuture.failedFuture(new ApiException(GroupErrors.silent(nodeId)));
        }
        var stub =
                GroupServiceGrpc.newStub(
                                ClientInterceptors.intercept(
                                        channel.get(), ForwardHeaders.marking(principal)))
                        .withDeadlineAfter(LISTING_MS, TimeUnit.MILLISECONDS);
        // In a context of its own: the end of the call that this thread serves must not end it.
        Context.ROOT.run(
                () ->
                        stub.listGroups(
                                ListGroupsRequest.getDefaultInstance(),
                                new Listed(nodeId, listed)));
        return listed;
    }

    private record Listed(int nodeId, CompletableFuture<List<GroupSummary>> listed)
            implements StreamObserver<ListGroupsResponse> {

        @Override
        public void onNext(ListGroupsResponse response) {
            listed.complete(response.getGroupsList().stream().map(GroupViews::read).toList());
        }

        @Override
        public void onError(Throwable failure) {
            listed.completeExceptionally(new ApiException(GroupErrors.silent(nodeId)));
        }

        @Override
        public void onCompleted() {
            // The answer came before.
        }
    }

    /// Gives answers on as the values that they stand for.
    private record Mapped<Q, A>(StreamObserver<A> answer, Function<Q, A> value)
            implements StreamObserver<Q> {

        @Override
        public void onNext(Q response) {
            answer.onNext(value.apply(response));
        }

        @Override
        public void onError(Throwable failure) {
            answer.onError(failure);
        }

        @Override
        public void onCompleted() {
            answer.onCompleted();
        }
    }
}
