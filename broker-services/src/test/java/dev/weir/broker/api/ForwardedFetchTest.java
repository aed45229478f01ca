// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.Subscribe;
import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.cluster.routing.model.PartitionCount;
import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.fetch.FetchStream;
import dev.weir.broker.service.fetch.TestFetchService;
import dev.weir.broker.service.fetch.model.ReadBounds;
import dev.weir.broker.service.fetch.model.ReadTarget;
import dev.weir.broker.service.fetch.model.SubscriptionRequest;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.segment.LogSlice;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.record.RecordBatch;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.time.Clock;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Tests how a node forwards fetch subscriptions to the partition leader. Two fake leaders run on
/// in-process gRPC servers, and the test moves leadership between them.
class ForwardedFetchTest {

    private static final int ID = 5;
    private static final long TIMEOUT_SECONDS = 20;

    private final Leader one = new Leader();
    private final Leader two = new Leader();
    private final Map<Integer, Channel> peers = Map.of(1, one.channel, 2, two.channel);
    private final TestFetchService node =
            new TestFetchService(
                    new EmptyPartitionRegistry(), id -> Optional.ofNullable(peers.get(id)));
    private final FetchMemoryLimiter budget = node.resources.memory(TestCallers.ANONYMOUS).fetch();
    private final Reader reader = new Reader();
    private FetchStream stream = node.service.openStream(TestCallers.ANONYMOUS, reader);

    /// A fake leader that accepts fetch streams.
    private static final class Leader extends FetchServiceGrpc.FetchServiceImplBase {

        private final String name = "leader-" + UUID.randomUUID();
        private final LinkedBlockingQueue<FetchRequest> received = new LinkedBlockingQueue<>();
        private final Server server;
        private final ManagedChannel channel;
        private volatile StreamObserver<FetchResponse> out;

        Leader() {
            try {
                server =
                        InProcessServerBuilder.forName(name)
                                .directExecutor()
                                .addService(this)
                                .build()
                                .start();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            channel = InProcessChannelBuilder.forName(name).directExecutor().build();
        }

        @Override
        public StreamObserver<FetchRequest> fetch(StreamObserver<FetchResponse> pushes) {
            out = pushes;
            return new StreamObserver<>() {
                @Override
                public void onNext(FetchRequest request) {
                    received.add(request);
                }

                @Override
                public void onError(Throwable t) {}

                @Override
                public void onCompleted() {}
            };
        }

        Subscribe nextSubscribe() {
            while (true) {
                var next = next();
                if (next.hasSubscribe()) {
                    return next.getSubscribe();
                }
            }
        }

        long nextGrant() {
            while (true) {
                var next = next();
                if (next.hasGrantBytes()) {
                    return next.getGrantBytes();
                }
            }
        }

        private FetchRequest next() {
            try {
                var next = received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
                if (next == null) {
                    throw new AssertionError("timed out waiting for a request");
                }
                return next;
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        void begin(Subscribe subscribe, long startOffset) {
            out.onNext(
                    FetchResponse.newBuilder()
                            .setSubscriptionId(subscribe.getSubscriptionId())
                            .setStartOffset(startOffset)
                            .setHighWatermark(10)
                            .setLastStableOffset(10)
                            .build());
        }

        void push(Subscribe subscribe, long baseOffset, int leaderEpoch) {
            var batch = TestApiClient.batch("v" + baseOffset);
            RecordBatch.stamp(batch, 0, baseOffset, leaderEpoch);
            out.onNext(
                    FetchResponse.newBuilder()
                            .setSubscriptionId(subscribe.getSubscriptionId())
                            .setLeaderEpoch(leaderEpoch)
                            .setHighWatermark(10)
                            .setLastStableOffset(10)
                            .setRecordBatches(ByteString.copyFrom(batch))
                            .build());
        }

        void reject(Subscribe subscribe, ApiError error) {
            out.onNext(
                    FetchResponse.newBuilder()
                            .setSubscriptionId(subscribe.getSubscriptionId())
                            .setError(ApiErrorMapper.toStatus(error))
                            .build());
        }

        void close() {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    /// A response that was passed on to the reader.
    ///
    /// @param nextOffset the subscription's position after the response
    private record Delivery(long nextOffset, int sizeBytes, ReadBounds bounds) {}

    /// Stands in for the client's transport and records what it receives.
    private static final class Reader implements FetchStream.Responder {

        final LinkedBlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
        final LinkedBlockingQueue<ApiError> ended = new LinkedBlockingQueue<>();

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void requestNext() {}

        @Override
        public void sendStart(int id, long startOffset, ReadBounds bounds) {
            deliveries.add(new Delivery(startOffset, 0, bounds));
        }

        @Override
        public void sendBatches(int id, LogSlice batches, ReadBounds bounds) {
            throw new AssertionError("this node has no replica");
        }

        @Override
        public void sendBatches(int id, ByteBuffer batches, ReadBounds bounds) {
            deliveries.add(
                    new Delivery(
                            RecordBatch.at(batches, 0).nextOffset(), batches.remaining(), bounds));
        }

        @Override
        public void sendRedirect(int id, BrokerRegistration replica) {
            throw new AssertionError("the reader has no rack");
        }

        @Override
        public void sendError(int id, ApiError error) {
            ended.add(error);
        }

        @Override
        public void sendPartitionCount(PartitionCount count) {}

        @Override
        public void end(ApiError error) {}

        @Override
        public void reset() {}
    }

    @BeforeEach
    void start() {
        stream.start();
    }

    @AfterEach
    void close() {
        stream.onTransportClosed();
        node.close();
        one.close();
        two.close();
    }

    private void subscribe() {
        stream.grant(1_000_000);
        subscribeWithoutCredit(false);
    }

    private void subscribeWithoutCredit(boolean isFromFollower) {
        var partition = new ReadTarget(new RequestedTopic.ByName("t"), 0, OptionalInt.empty());
        var start = new ReadStartPosition.Lookup(new OffsetQuery.Earliest());
        stream.subscribe(
                ID,
                new SubscriptionRequest(
                        partition,
                        start,
                        OptionalInt.empty(),
                        1_000_000,
                        "",
                        isFromFollower,
                        OptionalInt.empty(),
                        IsolationLevel.READ_COMMITTED));
    }

    private Delivery nextDelivery() throws InterruptedException {
        var next = reader.deliveries.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertThat(next).as("a delivery to the reader").isNotNull();
        return next;
    }

    private static ApiError notLeader(int epoch) {
        return ApiError.of(ErrorReason.NOT_LEADER, "not here").with("epoch", epoch);
    }

    @Test
    void resumesAtPositionOnNewLeaderWithoutSecondInitialResponse() throws Exception {
        subscribe();
        var first = one.nextSubscribe();
        assertThat(first.getStart().getEarliest()).isTrue();
        one.begin(first, 3);
        one.push(first, 3, 4);
        assertThat(nextDelivery().nextOffset()).isEqualTo(3);
        nextDelivery();

        one.reject(first, notLeader(5));
        node.leadership = new Leadership.Leader(2, 5);

        var second = two.nextSubscribe();
        assertThat(second.getStart().getOffset()).isEqualTo(4);
        assertThat(second.getLeaderEpoch()).isEqualTo(4);
        two.begin(second, 4);
        two.push(second, 4, 5);
        assertThat(nextDelivery().bounds().leaderEpoch()).isEqualTo(5);
        assertThat(reader.deliveries).isEmpty();
        assertThat(reader.ended).isEmpty();
    }

    @Test
    void leavesExpiryOfDeadlineToTransport() {
        stream.onTransportClosed();
        stream =
                node.service.openStream(
                        TestCallers.client("anna", Clock.SYSTEM.monotonicMs()), reader);
        stream.start();
        node.leadership = new Leadership.NoLeader(0);

        subscribe();

        assertThat(reader.ended).isEmpty();
        node.leadership = new Leadership.Leader(2, 1);
        assertThat(two.nextSubscribe().getStart().getEarliest()).isTrue();
    }

    @Test
    void resumesAfterConnectionFailure() throws Exception {
        subscribe();
        var first = one.nextSubscribe();
        one.begin(first, 0);
        one.push(first, 0, 0);
        nextDelivery();
        nextDelivery();

        one.out.onError(Status.UNAVAILABLE.asRuntimeException());
        node.leadership = new Leadership.Leader(2, 1);

        assertThat(two.nextSubscribe().getStart().getOffset()).isEqualTo(1);
    }

    @Test
    void abandonsHungLeaderForNewerOne() throws Exception {
        subscribe();
        one.begin(one.nextSubscribe(), 7);
        nextDelivery();

        node.leadership = new Leadership.Leader(2, 1);

        assertThat(two.nextSubscribe().getStart().getOffset()).isEqualTo(7);
    }

    @Test
    void dropsResponsesFromOldLeader() throws Exception {
        subscribe();
        var first = one.nextSubscribe();
        one.begin(first, 0);
        nextDelivery();
        node.leadership = new Leadership.Leader(2, 1);
        var second = two.nextSubscribe();

        one.push(first, 0, 0);
        two.begin(second, 0);
        two.push(second, 0, 1);

        assertThat(nextDelivery().bounds().leaderEpoch()).isEqualTo(1);
    }

    @Test
    void waitsForLeader() {
        node.leadership = new Leadership.NoLeader(0);
        subscribe();

        node.leadership = new Leadership.Leader(2, 1);

        assertThat(two.nextSubscribe().getStart().getEarliest()).isTrue();
    }

    @Test
    void grantsLeaderNoMoreCreditThanReaderGranted() {
        stream.grant(10);
        subscribeWithoutCredit(false);
        one.nextSubscribe();

        assertThat(one.nextGrant()).isEqualTo(10);
    }

    @Test
    void buffersBatchesUntilReaderHasCredit() throws Exception {
        subscribeWithoutCredit(false);
        var first = one.nextSubscribe();
        one.begin(first, 0);
        nextDelivery();

        one.push(first, 0, 0);
        one.push(first, 1, 0);
        assertThat(reader.deliveries).isEmpty();
        assertThat(budget.usedBytes()).isPositive();

        // The first batch is delivered although it exceeds the credit. The second waits for more
        // credit.
        stream.grant(1);
        int sizeBytes = nextDelivery().sizeBytes();
        assertThat(reader.deliveries).isEmpty();
        stream.grant(sizeBytes);
        nextDelivery();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void dropsBatchesWithoutMemoryAndSubscribesAgainAtSameOffset() throws Exception {
        subscribe();
        var first = one.nextSubscribe();
        one.begin(first, 3);
        nextDelivery();

        Subscribe second;
        try (var other = budget.lease(ResourceOwner.SYSTEM)) {
            other.add(1L << 30);
            one.push(first, 3, 0);
            second = one.nextSubscribe();
            assertThat(reader.deliveries).isEmpty();
        }

        assertThat(second.getStart().getOffset()).isEqualTo(3);
        one.begin(second, 3);
        one.push(second, 3, 0);
        assertThat(nextDelivery().nextOffset()).isEqualTo(4);
        assertThat(budget.usedBytes()).isZero();
    }

    /// A consumer keeps fetching from its preferred follower after the partition was reassigned
    /// away from that node: <https://github.com/apache/kafka/pull/12956>
    @Test
    void followerReadWithoutReplicaNamesLeaderInsteadOfBeingForwarded() {
        subscribeWithoutCredit(true);

        assertThat(reader.ended)
                .singleElement()
                .satisfies(
                        error -> {
                            assertThat(error.reason()).isEqualTo(ErrorReason.NOT_LEADER);
                            assertThat(error.metadata()).containsEntry("leader_hint", "1");
                        });
        assertThat(one.received).isEmpty();
    }

    @Test
    void nonRetriableErrorEndsSubscription() throws Exception {
        subscribe();
        var first = one.nextSubscribe();

        one.reject(first, ApiError.of(ErrorReason.OFFSET_OUT_OF_RANGE, "no").with("log_start", 5));

        var error = reader.ended.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertThat(error.reason()).isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
        assertThat(error.metadata()).containsEntry("log_start", "5");
    }

    @Test
    void removingSubscriptionUnsubscribesAtLeader() {
        subscribe();
        var first = one.nextSubscribe();

        stream.unsubscribe(ID);

        var next = one.next();
        while (!next.hasUnsubscribe()) {
            next = one.next();
        }
        assertThat(next.getUnsubscribe().getSubscriptionId()).isEqualTo(first.getSubscriptionId());
    }
}
