// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import dev.weir.api.internal.v1.AcknowledgeSkippedRequest;
import dev.weir.api.internal.v1.SkippedRecordServiceGrpc;
import dev.weir.api.internal.v1.TransactionalOffsetServiceGrpc;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.FetchOffsetsRequest;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.ListGroupsRequest;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.broker.service.group.model.FetchedOffset;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.model.GroupDetails;
import dev.weir.broker.service.group.model.MemberStream;
import dev.weir.broker.service.group.model.OffsetAlteration;
import dev.weir.broker.service.group.model.OffsetChange;
import dev.weir.broker.service.group.model.TransactionalOffsetCommit;
import dev.weir.common.TopicIdPartition;
import dev.weir.time.Clock;

import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Sends group requests to coordinators on other nodes, using the same `GroupService` gRPC API as
/// clients. Results fail as described for [PeerClient#call].
public record RemoteGroupClient(PeerClient peers) {
    private static final long LIST_TIMEOUT_MS = 2_000;

    public CompletableFuture<GroupDetails> describe(
            int nodeId, RequestContext caller, String group) {
        var request = DescribeGroupRequest.newBuilder().setGroup(group).build();
        var method = GroupServiceGrpc.getDescribeGroupMethod();
        return peers.call(nodeId, caller, method, request, GroupDescriptionMessages::fromMessage);
    }

    public CompletableFuture<Void> delete(int nodeId, RequestContext caller, String group) {
        var request = DeleteGroupRequest.newBuilder().setGroup(group).build();
        return peers.call(
                nodeId, caller, GroupServiceGrpc.getDeleteGroupMethod(), request, _ -> null);
    }

    public CompletableFuture<List<OffsetChange>> alterOffsets(
            int nodeId, RequestContext caller, String group, OffsetAlteration change) {
        var request =
                CommitOffsetsRequest.newBuilder().setGroup(group).setIsReset(change.isReset());
        change.offsets()
                .forEach(
                        (id, offset) ->
                                request.addOffsets(
                                        GroupMembershipMessages.offset(
                                                TopicRefs.ref(id.topicId()),
                                                id.partition(),
                                                offset)));
        change.expected()
                .forEach(
                        (id, offset) -> {
                            var expected =
                                    request.addExpectedBuilder()
                                            .setTopic(TopicRefs.ref(id.topicId()))
                                            .setPartition(id.partition());
                            offset.ifPresent(expected::setOffset);
                        });
        for (var id : change.removed()) {
            request.addRemovedBuilder()
                    .setTopic(TopicRefs.ref(id.topicId()))
                    .setPartition(id.partition());
        }
        var method = GroupServiceGrpc.getCommitOffsetsMethod();
        return peers.call(
                nodeId,
                caller,
                method,
                request.build(),
                response -> GroupOffsetMessages.decodeChanges(response.getChangesList()));
    }

    /// Acknowledges a group's skipped records below the given offsets, through the internal API.
    public CompletableFuture<Void> acknowledgeSkipped(
            int nodeId,
            RequestContext caller,
            String group,
            Map<TopicIdPartition, Long> endOffsets) {
        var request = AcknowledgeSkippedRequest.newBuilder();
        endOffsets.forEach(
                (id, endOffset) ->
                        request.addSkippedBuilder()
                                .setGroup(group)
                                .setTopic(TopicRefs.ref(id.topicId()))
                                .setPartition(id.partition())
                                .setEndOffset(endOffset));
        var method = SkippedRecordServiceGrpc.getAcknowledgeSkippedMethod();
        return peers.call(nodeId, caller, method, request.build(), _ -> null);
    }

    /// Sends the offsets of a transaction, through the internal API.
    public CompletableFuture<Void> commitInTransaction(
            int nodeId,
            RequestContext caller,
            TransactionalOffsetCommit commit,
            Map<TopicIdPartition, CommittedOffset> offsets) {
        var method = TransactionalOffsetServiceGrpc.getCommitInTransactionMethod();
        return peers.call(
                nodeId, caller, method, GroupOffsetMessages.toMessage(commit, offsets), _ -> null);
    }

    public CompletableFuture<List<FetchedOffset>> fetchOffsets(
            int nodeId, RequestContext caller, String group, Set<TopicIdPartition> partitions) {
        var request = FetchOffsetsRequest.newBuilder().setGroup(group);
        for (var id : partitions) {
            request.addPartitionsBuilder()
                    .setTopic(TopicRefs.ref(id.topicId()))
                    .setPartition(id.partition());
        }
        var method = GroupServiceGrpc.getFetchOffsetsMethod();
        return peers.call(
                nodeId, caller, method, request.build(), GroupOffsetMessages::fromMessage);
    }

    /// Lists the groups that a node coordinates.
    ///
    /// @return fails with `NOT_COORDINATOR` if the node does not provide them in time
    public CompletableFuture<List<GroupSummary>> list(int nodeId, RequestContext caller) {
        var bounded = caller.withTimeout(Clock.SYSTEM.monotonicMs(), LIST_TIMEOUT_MS);
        var request = ListGroupsRequest.getDefaultInstance();
        return peers.call(
                        nodeId,
                        bounded,
                        GroupServiceGrpc.getListGroupsMethod(),
                        request,
                        response -> response.getGroupsList().stream())
                .thenApply(groups -> groups.map(GroupDescriptionMessages::fromMessage).toList())
                .exceptionally(
                        _ -> {
                            throw new ApiException(GroupApiErrors.coordinatorUnavailable(nodeId));
                        });
    }

    /// Opens a member's stream, or returns empty if the node is not registered. A broken connection
    /// ends the stream with `NOT_COORDINATOR`.
    public Optional<MemberStream> join(
            int nodeId, RequestContext caller, String group, MemberStream.Listener listener) {
        // The caller aborts the stream when its own call ends.
        return peers.channel(nodeId, caller.withoutDeadline())
                .map(
                        channel ->
                                GroupServiceGrpc.newStub(channel)
                                        .join(new Responses(nodeId, group, listener)))
                .map(Requests::new);
    }

    private record Requests(StreamObserver<JoinRequest> call) implements MemberStream {
        @Override
        public void send(Request request) {
            call.onNext(GroupMembershipMessages.toMessage(request));
        }

        @Override
        public void halfClose() {
            call.onCompleted();
        }

        @Override
        public void abort(ApiError error) {
            call.onError(ApiErrorMapper.toException(error));
        }
    }

    private record Responses(int nodeId, String group, MemberStream.Listener listener)
            implements StreamObserver<JoinResponse> {
        @Override
        public void onNext(JoinResponse response) {
            GroupMembershipMessages.deliver(response, listener);
        }

        @Override
        public void onError(Throwable failure) {
            listener.onEnded(
                    Optional.of(
                            PeerClient.failure(nodeId, failure, true)
                                            instanceof ApiException rejection
                                    ? rejection.error()
                                    : GroupApiErrors.notCoordinator(group)));
        }

        @Override
        public void onCompleted() {
            listener.onEnded(Optional.empty());
        }
    }
}
