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

/// A group with one member and a coordinator that does what the test says. Several nodes may serve
/// it.
final class FakeGroupCoordinator extends GroupServiceGrpc.GroupServiceImplBase {

    /// What to do with a commit.
    enum Reaction {
        STORE,
        /// Store it, then cut the stream instead of answering.
        STORE_THEN_DISCONNECT,
        /// NOT_ENOUGH_REPLICAS, with a delay to wait.
        RETRIABLE_ERROR,
        /// FENCED_MEMBER_EPOCH.
        FENCED
    }

    final List<MemberJoin> joins = new CopyOnWriteArrayList<>();

    /// Acknowledged epochs, commits as `partition@offset`, and `leave`, in the order of arrival.
    final List<String> received = new CopyOnWriteArrayList<>();

    final Map<Integer, Long> committed = new ConcurrentHashMap<>();
    volatile Function<MemberCommit, Reaction> reaction = _ -> Reaction.STORE;

    /// Ends each attempt to join; `null`: members are welcome.
    volatile com.google.rpc.Status rejection;

    /// The one topic that there is to read.
    volatile String topic = "t";

    private final Queue<Stream> streams = new ConcurrentLinkedQueue<>();
    private final AtomicInteger members = new AtomicInteger();
    private final AtomicInteger epoch = new AtomicInteger();
    private volatile String memberId = "";
    private volatile List<Integer> assigned;

    /// @param assigned partitions that the member gets when it joins
    FakeGroupCoordinator(Integer... assigned) {
        this.assigned = List.of(assigned);
    }

    /// Gives the member these partitions and no others.
    int assign(Integer... partitions) {
        assigned = List.of(partitions);
        int next = epoch.incrementAndGet();
        streams.forEach(Stream::sendAssignment);
        return next;
    }

    /// Breaks all streams. The member may come back.
    void disconnectAll() {
        streams.forEach(stream -> stream.end(Status.UNAVAILABLE.asRuntimeException()));
    }

    /// Lets another stream of the member take over, as if it had been on its way for long.
    void moveMember() {
        streams.forEach(
                stream ->
                        stream.end(
                                StatusProto.toStatusRuntimeException(
                                        FakeNode.status(Status.Code.ABORTED, "MEMBER_MOVED", 0))));
    }

    /// Forgets the member, as if its session had timed out.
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
                case REQUEST_NOT_SET -> throw new IllegalStateException();
            }
        }

        private void onJoin(MemberJoin join) {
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
