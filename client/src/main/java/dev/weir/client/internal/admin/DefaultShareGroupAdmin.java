// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

import dev.weir.api.v1.CountDeadLettersRequest;
import dev.weir.api.v1.CountDeadLettersResponse;
import dev.weir.api.v1.DeleteShareOffsetsRequest;
import dev.weir.api.v1.DescribeShareGroupRequest;
import dev.weir.api.v1.DescribeShareGroupResponse;
import dev.weir.api.v1.GiveUpRecordRequest;
import dev.weir.api.v1.GiveUpRecordResponse;
import dev.weir.api.v1.ListShareGroupsRequest;
import dev.weir.api.v1.ListShareGroupsResponse;
import dev.weir.api.v1.ResendDeadLettersRequest;
import dev.weir.api.v1.ResendDeadLettersResponse;
import dev.weir.api.v1.ResetShareOffsetsRequest;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.api.v1.ShareOffsetFailure;
import dev.weir.client.ClientException;
import dev.weir.client.ShareGroupAdmin;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import java.util.List;
import java.util.Map;

/// Implements [ShareGroupAdmin] with the gRPC `ShareGroupService`. Thread-safe.
record DefaultShareGroupAdmin(RetryingRpcClient rpc) implements ShareGroupAdmin {

    @Override
    public ListShareGroupsResponse list() {
        return rpc.query(
                ShareGroupServiceGrpc::newBlockingStub,
                stub -> stub.listShareGroups(ListShareGroupsRequest.getDefaultInstance()));
    }

    @Override
    public DescribeShareGroupResponse describe(String group) {
        return queryGroup(group, false);
    }

    @Override
    public DescribeShareGroupResponse describeWithoutBacklog(String group) {
        return queryGroup(group, true);
    }

    private DescribeShareGroupResponse queryGroup(String group, boolean skipsBacklog) {
        var request =
                DescribeShareGroupRequest.newBuilder()
                        .setGroup(group)
                        .setSkipBacklog(skipsBacklog)
                        .build();
        return rpc.query(
                ShareGroupServiceGrpc::newBlockingStub, stub -> stub.describeShareGroup(request));
    }

    @Override
    public void resetShareOffsets(String group, Map<TopicPartition, Long> offsets) {
        var request = ResetShareOffsetsRequest.newBuilder().setGroup(group);
        offsets.forEach(
                (partition, offset) ->
                        request.addOffsetsBuilder()
                                .setTopic(partition.topic())
                                .setPartition(partition.partition())
                                .setOffset(offset));
        var response =
                rpc.mutateIdempotently(
                        ShareGroupServiceGrpc::newBlockingStub,
                        stub -> stub.resetShareOffsets(request.build()));
        throwFirst(response.getFailuresList());
    }

    @Override
    public void deleteShareOffsets(String group, List<String> topics) {
        var request =
                DeleteShareOffsetsRequest.newBuilder().setGroup(group).addAllTopics(topics).build();
        var response =
                rpc.mutateIdempotently(
                        ShareGroupServiceGrpc::newBlockingStub,
                        stub -> stub.deleteShareOffsets(request));
        throwFirst(response.getFailuresList());
    }

    @Override
    public GiveUpRecordResponse giveUp(String group, TopicPartition partition, long offset) {
        var request =
                GiveUpRecordRequest.newBuilder()
                        .setGroup(group)
                        .setTopic(partition.topic())
                        .setPartition(partition.partition())
                        .setOffset(offset)
                        .build();
        return rpc.mutateIdempotently(
                ShareGroupServiceGrpc::newBlockingStub, stub -> stub.giveUpRecord(request));
    }

    @Override
    public ResendDeadLettersResponse resendDeadLetters(
            String group, int maxRecords, List<Long> endOffsets, boolean skipsInvalid) {
        var request =
                ResendDeadLettersRequest.newBuilder()
                        .setGroup(group)
                        .setMaxRecords(maxRecords)
                        .addAllEndOffsets(endOffsets)
                        .setSkipInvalid(skipsInvalid)
                        .build();
        return resend(request);
    }

    @Override
    public ResendDeadLettersResponse resendDeadLetters(
            String group, CountDeadLettersResponse counted, boolean skipsInvalid) {
        return resend(
                ResendDeadLettersRequest.newBuilder()
                        .setGroup(group)
                        .setTopicId(counted.getTopicId())
                        .addAllEndOffsets(counted.getEndOffsetsList())
                        .setSkipInvalid(skipsInvalid)
                        .build());
    }

    @Override
    public CountDeadLettersResponse countDeadLetters(String group) {
        var request = CountDeadLettersRequest.newBuilder().setGroup(group).build();
        return rpc.query(
                ShareGroupServiceGrpc::newBlockingStub, stub -> stub.countDeadLetters(request));
    }

    private ResendDeadLettersResponse resend(ResendDeadLettersRequest request) {
        return rpc.mutate(
                ShareGroupServiceGrpc::newBlockingStub, stub -> stub.resendDeadLetters(request));
    }

    private static void throwFirst(List<ShareOffsetFailure> failures) {
        if (!failures.isEmpty()) {
            throw ClientException.Rejected.of(failures.get(0).getError());
        }
    }
}
