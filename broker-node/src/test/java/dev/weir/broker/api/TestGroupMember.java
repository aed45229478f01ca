// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import dev.weir.api.v1.AssignedPartition;
import dev.weir.api.v1.Assignment;
import dev.weir.api.v1.CommitResult;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MemberCommit;
import dev.weir.api.v1.MemberJoin;
import dev.weir.api.v1.Subscription;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.ApiErrorMapper;

import io.grpc.Channel;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// A consumer group member for tests that uses the `Join` stream through the plain gRPC stub.
public final class TestGroupMember implements StreamObserver<JoinResponse> {

    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private final boolean acknowledges;
    private final StreamObserver<JoinRequest> requests;

    /// Joins a group and acknowledges every assignment.
    public TestGroupMember(Channel channel, MemberJoin membership) {
        this(channel, membership, true);
    }

    /// Joins a group.
    ///
    /// @param acknowledges whether assignments are acknowledged
    public TestGroupMember(Channel channel, MemberJoin membership, boolean acknowledges) {
        this.acknowledges = acknowledges;
        requests = GroupServiceGrpc.newStub(channel).join(this);
        requests.onNext(JoinRequest.newBuilder().setJoin(membership).build());
    }

    public static MemberJoin.Builder of(String group, String... topics) {
        return MemberJoin.newBuilder()
                .setGroup(group)
                .setSubscription(Subscription.newBuilder().addAllTopics(List.of(topics)));
    }

    @Override
    public void onNext(JoinResponse response) {
        if (response.hasAssignment()) {
            if (acknowledges) {
                long epoch = response.getAssignment().getMemberEpoch();
                requests.onNext(JoinRequest.newBuilder().setAcknowledgedEpoch(epoch).build());
            }
            received.add(response.getAssignment());
        } else {
            received.add(response.getCommitted());
        }
    }

    @Override
    public void onError(Throwable failure) {
        var status = StatusProto.fromThrowable(failure);
        received.add(
                status == null || status.getDetailsCount() == 0
                        ? failure.toString()
                        : ApiErrorMapper.toError(status));
    }

    @Override
    public void onCompleted() {
        received.add("completed");
    }

    /// Waits for the next assignment with `count` partitions.
    public Assignment awaitPartitions(int count) {
        return await(
                Assignment.class, assignment -> assignment.getPartitionsCount() == count, count);
    }

    public ErrorReason awaitError() {
        return awaitRejection().reason();
    }

    /// Waits for the stream to fail and returns the full error.
    ApiError awaitRejection() {
        return await(ApiError.class, _ -> true, "an error");
    }

    public void awaitCompletion() {
        await(String.class, "completed"::equals, "completion");
    }

    private <T> T await(Class<T> type, Predicate<T> condition, Object description) {
        try {
            while (true) {
                var next = received.poll(20, TimeUnit.SECONDS);
                if (next == null) {
                    throw new AssertionError("timed out waiting for " + description);
                }
                if (type.isInstance(next) && condition.test(type.cast(next))) {
                    return type.cast(next);
                }
            }
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    public CommitResult commit(long epoch, AssignedPartition partition, long offset) {
        requests.onNext(
                JoinRequest.newBuilder()
                        .setCommit(
                                MemberCommit.newBuilder()
                                        .setRequestId(offset)
                                        .setMemberEpoch(epoch)
                                        .addOffsets(
                                                GroupOffset.newBuilder()
                                                        .setTopic(
                                                                TopicRef.newBuilder()
                                                                        .setId(
                                                                                partition
                                                                                        .getTopicId()))
                                                        .setPartition(partition.getPartition())
                                                        .setOffset(offset)))
                        .build());
        return await(
                CommitResult.class,
                response -> response.getRequestId() == offset,
                "a commit result");
    }

    public void send(JoinRequest request) {
        requests.onNext(request);
    }

    void halfClose() {
        requests.onCompleted();
    }

    public void leave() {
        requests.onNext(JoinRequest.newBuilder().setLeave(true).build());
        requests.onCompleted();
    }

    /// Cancels the stream without leaving the group.
    void breakStream() {
        requests.onError(new IllegalStateException("gone"));
    }
}
