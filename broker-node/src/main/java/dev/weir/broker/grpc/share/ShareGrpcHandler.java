// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.share;

import dev.weir.api.v1.CountDeadLettersRequest;
import dev.weir.api.v1.CountDeadLettersResponse;
import dev.weir.api.v1.DeleteShareOffsetsRequest;
import dev.weir.api.v1.DeleteShareOffsetsResponse;
import dev.weir.api.v1.DescribeShareGroupRequest;
import dev.weir.api.v1.DescribeShareGroupResponse;
import dev.weir.api.v1.FindShareCoordinatorRequest;
import dev.weir.api.v1.FindShareCoordinatorResponse;
import dev.weir.api.v1.GiveUpRecordRequest;
import dev.weir.api.v1.GiveUpRecordResponse;
import dev.weir.api.v1.ListShareGroupsRequest;
import dev.weir.api.v1.ListShareGroupsResponse;
import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ReceiveResponse;
import dev.weir.api.v1.ResendDeadLettersRequest;
import dev.weir.api.v1.ResendDeadLettersResponse;
import dev.weir.api.v1.ResetShareOffsetsRequest;
import dev.weir.api.v1.ResetShareOffsetsResponse;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.operations.diagnostics.status.core.Measurement;
import dev.weir.broker.operations.diagnostics.status.wire.MeasurementCodec;
import dev.weir.broker.service.share.model.DeadLetterService;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.broker.service.share.receive.ReceiveService;
import dev.weir.broker.service.share.wire.ShareAdminMessages;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/// Implements the `weir.v1.ShareGroupService` gRPC API. Thread-safe.
public final class ShareGrpcHandler extends ShareGroupServiceGrpc.ShareGroupServiceImplBase {

    private final ShareAdminService admin;
    private final DeadLetterService deadLetters;
    private final ReceiveService receive;
    private final UnaryCallExecutor calls;

    /// @param receive serves `Receive`, which is not offered to other nodes
    public ShareGrpcHandler(ShareServices shares, ReceiveService receive, UnaryCallExecutor calls) {
        this.admin = shares.admin();
        this.deadLetters = shares.deadLetters();
        this.receive = receive;
        this.calls = calls;
    }

    @Override
    public StreamObserver<ReceiveRequest> receive(
            StreamObserver<ReceiveResponse> responseObserver) {
        var caller = CallerInterceptor.caller();
        var call = (ServerCallStreamObserver<ReceiveResponse>) responseObserver;
        return caller.isForwarded()
                ? super.receive(responseObserver)
                : new GrpcReceiveStream(call, caller, receive);
    }

    @Override
    public void findShareCoordinator(
            FindShareCoordinatorRequest request,
            StreamObserver<FindShareCoordinatorResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> admin.findCoordinator(request.getGroup(), caller),
                (String address) ->
                        FindShareCoordinatorResponse.newBuilder().setAddress(address).build());
    }

    @Override
    public void listShareGroups(
            ListShareGroupsRequest request,
            StreamObserver<ListShareGroupsResponse> responseObserver) {
        calls.execute(responseObserver, admin::list, ShareAdminMessages::encodeListings);
    }

    @Override
    public void describeShareGroup(
            DescribeShareGroupRequest request,
            StreamObserver<DescribeShareGroupResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> admin.describe(request.getGroup(), !request.getSkipBacklog(), caller),
                ShareAdminMessages::encodeDetails);
    }

    @Override
    public void resetShareOffsets(
            ResetShareOffsetsRequest request,
            StreamObserver<ResetShareOffsetsResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        admin.resetOffsets(
                                request.getGroup(),
                                ShareAdminMessages.decodeOffsets(request),
                                caller),
                ShareAdminMessages::encodeReset);
    }

    @Override
    public void deleteShareOffsets(
            DeleteShareOffsetsRequest request,
            StreamObserver<DeleteShareOffsetsResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> admin.deleteOffsets(request.getGroup(), request.getTopicsList(), caller),
                errors ->
                        DeleteShareOffsetsResponse.newBuilder()
                                .addAllFailures(ShareAdminMessages.encodeFailures(errors))
                                .build());
    }

    @Override
    public void giveUpRecord(
            GiveUpRecordRequest request, StreamObserver<GiveUpRecordResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        admin.giveUp(
                                request.getGroup(),
                                request.getTopic(),
                                request.getPartition(),
                                request.getOffset(),
                                caller),
                (Boolean isGivenUp) ->
                        GiveUpRecordResponse.newBuilder().setGivenUp(isGivenUp).build());
    }

    @Override
    public void countDeadLetters(
            CountDeadLettersRequest request,
            StreamObserver<CountDeadLettersResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> deadLetters.count(request.getGroup(), caller),
                found ->
                        CountDeadLettersResponse.newBuilder()
                                .setTopic(found.topic())
                                .setTopicId(TopicRefs.bytes(found.topicId()))
                                .setRemaining(
                                        MeasurementCodec.write(
                                                new Measurement(found.letters(), found.isExact())))
                                .addAllNextOffsets(found.nextOffsets())
                                .addAllEndOffsets(found.endOffsets())
                                .build());
    }

    @Override
    public void resendDeadLetters(
            ResendDeadLettersRequest request,
            StreamObserver<ResendDeadLettersResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        deadLetters.resend(
                                request.getGroup(),
                                ShareAdminMessages.decodeTopicId(request.getTopicId()),
                                request.getMaxRecords(),
                                request.getEndOffsetsList(),
                                request.getSkipInvalid(),
                                caller),
                step ->
                        ResendDeadLettersResponse.newBuilder()
                                .setResent(step.resent())
                                .setSkipped(step.skipped())
                                .addAllEndOffsets(step.endOffsets())
                                .setDone(step.isDone())
                                .build());
    }
}
