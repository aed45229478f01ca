// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.AssignedPartition;
import dev.weir.api.v1.Assignment;
import dev.weir.api.v1.CommitResult;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MemberCommit;
import dev.weir.api.v1.MemberJoin;

import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/// A scriptable fake coordinator of a group with one member. Several [FakeNode]s can share one
/// instance.
final class FakeGroupCoordinator extends GroupServiceGrpc.GroupServiceImplBase {

    /// How to handle an offset commit.
    enum Reaction {
        STORE,
        /// Stores the offsets, then breaks the stream without responding.
        STORE_THEN_DISCONNECT,
        /// Responds with `NOT_ENOUGH_REPLICAS` and a retry delay.
        RETRIABLE_ERROR,
        /// Responds with `FENCED_MEMBER_EPOCH`.
        FENCED
    }

    final List<MemberJoin> joins = new CopyOnWriteArrayList<>();

    /// The acknowledged epochs, commits (as `partition@offset`) and `leave` requests, in order of
    /// arrival.
    final List<String> received = new CopyOnWriteArrayList<>();

    final Map<Integer, Long> committed = new ConcurrentHashMap<>();
    volatile Function<MemberCommit, Reaction> reaction = _ -> Reaction.STORE;

    /// The error with which every join is rejected, or `null` to accept joins.
    volatile com.google.rpc.Status rejection;

    /// The number of open streams when the last join arrived, including its own.
    volatile int streamCountAtLastJoin;

    /// The topic whose partitions are assigned.
    volatile String topic = "t";

    private final Queue<Stream> streams = new ConcurrentLinkedQueue<>();
    private final AtomicInteger members = new AtomicInteger();
    private final AtomicInteger epoch = new AtomicInteger();
    private volatile String memberId = "";
    private volatile List<Integer> assigned;

    /// Creates a coordinator that assigns these partitions to the member when it joins.
    FakeGroupCoordinator(Integer... assigned) {
        this.assigned = List.of(assigned);
    }

    /// Replaces the member's assignment, and returns the new member epoch.
    int assign(Integer... partitions) {
        assigned = List.of(partitions);
        int next = epoch.incrementAndGet();
        streams.forEach(Stream::sendAssignment);
        return next;
    }

    /// Returns the ID of the current member, or an empty string if there is none.
    String memberId() {
        return memberId;
    }

    int streamCount() {
        return streams.size();
    }

    /// Breaks all streams. The member can reconnect with its member ID.
    void disconnectAll() {
        streams.forEach(stream -> stream.end(Status.UNAVAILABLE.asRuntimeException()));
    }

    /// Ends the streams with `MEMBER_MOVED`, as if a delayed stream of the same member had replaced
    /// them.
    void moveMember() {
        streams.forEach(
                stream ->
                        stream.end(
                                StatusProto.toStatusRuntimeException(
                                        FakeNode.status(Status.Code.ABORTED, "MEMBER_MOVED", 0))));
    }

    /// Removes the member, as if its session had timed out.
    void removeMember() {
        memberId = "";
        streams.forEach(stream -> stream.end(unknownMember()));
    }

    private static RuntimeException unknownMember() {
        return StatusProto.toStatusRuntimeException(
                FakeNode.status(Status.Code.NOT_FOUND, "UNKNOWN_MEMBER", 0));
    }

    @Override
    public StreamObserver<JoinRequest> join(StreamObserver<JoinResponse> responses) {
        var stream = new Stream(responses);
        streams.add(stream);
        return stream;
    }

    private final class Stream implements StreamObserver<JoinRequest> {

        private final StreamObserver<JoinResponse> responses;
        private boolean isJoined;

        Stream(StreamObserver<JoinResponse> responses) {
            this.responses = responses;
        }

        @Override
        public synchronized void onNext(JoinRequest request) {
            switch (request.getRequestCase()) {
                case JOIN -> onJoin(request.getJoin());
                case ACKNOWLEDGED_EPOCH ->
                        received.add(String.valueOf(request.getAcknowledgedEpoch()));
                case COMMIT -> onCommit(request.getCommit());
                case LEAVE -> received.add("leave");
                case HEARTBEAT, REQUEST_NOT_SET -> throw new IllegalStateException();
            }
        }

        private void onJoin(MemberJoin join) {
            streamCountAtLastJoin = streams.size();
            joins.add(join);
            if (rejection != null) {
                end(StatusProto.toStatusRuntimeException(rejection));
            } else if (join.getMemberId().isEmpty()) {
                memberId = "member-" + members.incrementAndGet();
                epoch.incrementAndGet();
            } else if (!join.getMemberId().equals(memberId)) {
                end(unknownMember());
                return;
            }
            isJoined = rejection == null;
            sendAssignment();
        }

        synchronized void sendAssignment() {
            if (!isJoined) {
                return;
            }
            var assignment =
                    Assignment.newBuilder().setMemberId(memberId).setMemberEpoch(epoch.get());
            for (int partition : assigned) {
                var each =
                        AssignedPartition.newBuilder()
                                .setTopic(topic)
                                .setTopicId(FakeNode.topicId(topic))
                                .setPartition(partition);
                if (committed.containsKey(partition)) {
                    each.setCommittedOffset(committed.get(partition));
                }
                assignment.addPartitions(each);
            }
            responses.onNext(JoinResponse.newBuilder().setAssignment(assignment).build());
        }

        private void onCommit(MemberCommit commit) {
            var result = CommitResult.newBuilder().setRequestId(commit.getRequestId());
            switch (reaction.apply(commit)) {
                case STORE -> store(commit);
                case STORE_THEN_DISCONNECT -> {
                    store(commit);
                    end(Status.UNAVAILABLE.asRuntimeException());
                    return;
                }
                case RETRIABLE_ERROR ->
                        result.setError(
                                FakeNode.status(Status.Code.UNAVAILABLE, "NOT_ENOUGH_REPLICAS", 5));
                case FENCED ->
                        result.setError(
                                FakeNode.status(
                                        Status.Code.FAILED_PRECONDITION, "FENCED_MEMBER_EPOCH", 0));
            }
            responses.onNext(JoinResponse.newBuilder().setCommitted(result).build());
        }

        private void store(MemberCommit commit) {
            for (var offset : commit.getOffsetsList()) {
                committed.put(offset.getPartition(), offset.getOffset());
                received.add(offset.getPartition() + "@" + offset.getOffset());
            }
        }

        synchronized void end(RuntimeException failure) {
            if (streams.remove(this)) {
                isJoined = false;
                responses.onError(failure);
            }
        }

        @Override
        public void onError(Throwable t) {
            streams.remove(this);
        }

        @Override
        public synchronized void onCompleted() {
            if (streams.remove(this)) {
                responses.onCompleted();
            }
        }
    }
}
