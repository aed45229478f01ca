// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchResponse;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.Subscribe;
import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.fetch.FetchForwarder;
import dev.weir.broker.fetch.FetchSubscription;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.routing.ReadBounds;
import dev.weir.broker.routing.ReadStartPosition;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.TestCallers;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.mailbox.StreamTimer;
import dev.weir.record.RecordBatch;
import dev.weir.replica.Partition;
import dev.weir.replica.core.OffsetQuery;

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
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Tests how a node forwards fetch subscriptions to the partition leader. Two fake leaders run on
/// in-process gRPC servers, and the test moves leadership between them.
class ForwardedFetchTest {

    private static final int SELF = 9;
    private static final long TIMEOUT_SECONDS = 20;

    private final TopicIdPartition partition = new TopicIdPartition(UUID.randomUUID(), 0);
    private final Leader one = new Leader();
    private final Leader two = new Leader();
    private final Map<Integer, Channel> peers = new HashMap<>();
    private final StreamTimer timers = new StreamTimer();
    private final FetchMemoryLimiter budget = new FetchMemoryLimiter(1 << 20);
    private final Reader reader = new Reader();
    private volatile Leadership leadership = new Leadership.Leader(1, 0);
    private FetchForwarder fetches;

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

    /// Stands in for the client's fetch stream and records what it receives.
    private final class Reader implements FetchForwarder.StreamCallbacks {

        final SerialExecutor turns = new SerialExecutor(Runnable::run);
        final LinkedBlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
        final LinkedBlockingQueue<ApiError> ended = new LinkedBlockingQueue<>();
        volatile long credit = 1_000_000;

        @Override
        public void execute(Runnable event) {
            turns.run(
                    () -> {
                        event.run();
                        fetches.pump();
                    });
        }

        @Override
        public void serveLocally(FetchSubscription subscription, Partition replica) {
            throw new AssertionError("this node has no replica");
        }

        @Override
        public void onStarted(FetchSubscription subscription, ReadBounds bounds) {
            deliveries.add(new Delivery(subscription.nextOffset(), 0, bounds));
        }

        @Override
        public void onBatches(
                FetchSubscription subscription, ByteBuffer batches, ReadBounds bounds) {
            credit -= batches.remaining();
            deliveries.add(new Delivery(subscription.nextOffset(), batches.remaining(), bounds));
        }

        @Override
        public void end(FetchSubscription subscription, ApiError error) {
            ended.add(error);
        }

        @Override
        public long pushableBytes() {
            return Math.max(0, credit);
        }
    }

    @BeforeEach
    void connect() {
        peers.put(1, one.channel);
        peers.put(2, two.channel);
        var forwarding =
                new ForwardingResources(
                        SELF,
                        _ -> leadership,
                        nodeId -> Optional.ofNullable(peers.get(nodeId)),
                        timers,
                        budget);
        fetches =
                new FetchForwarder(
                        forwarding, new EmptyPartitionRegistry(), TestCallers.ANONYMOUS, reader);
    }

    @AfterEach
    void close() {
        reader.turns.run(fetches::close);
        timers.close();
        one.close();
        two.close();
    }

    private FetchSubscription subscribe() {
        var subscription =
                new FetchSubscription(
                        5,
                        new FetchSubscription.Target("t", partition),
                        new ReadStartPosition.Lookup(new OffsetQuery.Earliest()),
                        new FetchSubscription.Source("", false),
                        OptionalInt.empty(),
                        1_000_000);
        reader.execute(() -> fetches.route(subscription));
        return subscription;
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
        leadership = new Leadership.Leader(2, 5);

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
    void resumesAfterConnectionFailure() throws Exception {
        subscribe();
        var first = one.nextSubscribe();
        one.begin(first, 0);
        one.push(first, 0, 0);
        nextDelivery();
        nextDelivery();

        one.out.onError(Status.UNAVAILABLE.asRuntimeException());
        leadership = new Leadership.Leader(2, 1);

        assertThat(two.nextSubscribe().getStart().getOffset()).isEqualTo(1);
    }

    @Test
    void abandonsHungLeaderForNewerOne() throws Exception {
        subscribe();
        one.begin(one.nextSubscribe(), 7);
        nextDelivery();

        leadership = new Leadership.Leader(2, 1);

        assertThat(two.nextSubscribe().getStart().getOffset()).isEqualTo(7);
    }

    @Test
    void dropsResponsesFromOldLeader() throws Exception {
        subscribe();
        var first = one.nextSubscribe();
        one.begin(first, 0);
        nextDelivery();
        leadership = new Leadership.Leader(2, 1);
        var second = two.nextSubscribe();

        one.push(first, 0, 0);
        two.begin(second, 0);
        two.push(second, 0, 1);

        assertThat(nextDelivery().bounds().leaderEpoch()).isEqualTo(1);
    }

    @Test
    void waitsForLeader() {
        leadership = new Leadership.NoLeader(0);
        subscribe();

        leadership = new Leadership.Leader(2, 1);

        assertThat(two.nextSubscribe().getStart().getEarliest()).isTrue();
    }

    @Test
    void grantsLeaderNoMoreCreditThanReaderGranted() {
        reader.credit = 10;
        subscribe();
        one.nextSubscribe();

        assertThat(one.nextGrant()).isEqualTo(10);
    }

    @Test
    void buffersBatchesUntilReaderHasCredit() throws Exception {
        subscribe();
        var first = one.nextSubscribe();
        one.begin(first, 0);
        nextDelivery();
        reader.credit = 0;

        one.push(first, 0, 0);
        one.push(first, 1, 0);
        reader.execute(() -> {});
        assertThat(reader.deliveries).isEmpty();
        assertThat(budget.usedBytes()).isPositive();

        // The first batch is delivered although it exceeds the credit. The second waits for more
        // credit.
        reader.execute(() -> reader.credit = 1);
        nextDelivery();
        assertThat(reader.deliveries).isEmpty();
        reader.execute(() -> reader.credit = 1);
        nextDelivery();
        reader.execute(() -> {});
        assertThat(budget.usedBytes()).isZero();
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
        var subscription = subscribe();
        var first = one.nextSubscribe();

        reader.execute(
                () -> {
                    subscription.end();
                    fetches.remove(subscription);
                });

        var next = one.next();
        while (!next.hasUnsubscribe()) {
            next = one.next();
        }
        assertThat(next.getUnsubscribe().getSubscriptionId()).isEqualTo(first.getSubscriptionId());
    }
}
