// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnknownFieldSet;

import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.ManualScheduler;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.grpc.produce.ProduceCall;
import dev.weir.broker.grpc.produce.ProduceRequestDispatcher;
import dev.weir.broker.grpc.produce.ProtoRecordBatchEncoder;
import dev.weir.broker.service.produce.ProduceBatchListener;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.broker.service.produce.wire.UpstreamProduceStream;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceCondition;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import io.grpc.Channel;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests how a node forwards produced batches to the partition leader. Two fake leaders run on
/// in-process gRPC servers, and the test moves leadership between them.
class ForwardedProduceTest {

    private static final int SELF = 9;
    private static final long TIMEOUT_SECONDS = 20;

    private final TopicIdPartition partition = new TopicIdPartition(UUID.randomUUID(), 0);
    private final FakeProduceLeader one = new FakeProduceLeader();
    private final FakeProduceLeader two = new FakeProduceLeader();
    private final Map<Integer, Channel> peers = new HashMap<>();
    private final StreamTimer timers = new StreamTimer();
    private Clock routerClock = Clock.SYSTEM;
    private Scheduler scheduler = timers;
    private volatile Leadership leadership = new Leadership.Leader(1, 0);
    private ClusterImage image = ClusterImage.EMPTY;
    private ProduceSession session;

    /// Records the outcome of one batch.
    private static final class RecordingListener implements ProduceBatchListener {
        final CompletableFuture<ProduceReceipt> receipt = new CompletableFuture<>();
        final CompletableFuture<ApiError> error = new CompletableFuture<>();
        final AtomicInteger released = new AtomicInteger();

        @Override
        public void onBytesReleased() {
            released.incrementAndGet();
        }

        @Override
        public void onStored(ProduceReceipt result) {
            receipt.complete(result);
        }

        @Override
        public void onRejected(ApiError result) {
            error.complete(result);
        }

        ProduceReceipt awaitReceipt() {
            return await(receipt);
        }

        ErrorReason awaitReason() {
            return await(error).reason();
        }

        boolean isCompleted() {
            return receipt.isDone() || error.isDone();
        }
    }

    @BeforeEach
    void connect() {
        peers.put(1, one.channel());
        peers.put(2, two.channel());
        session = session(RequestContext.NO_DEADLINE);
    }

    @AfterEach
    void close() {
        session.close();
        timers.close();
        one.close();
        two.close();
    }

    private ProduceSession session(long deadlineMs) {
        return service().openSession(TestCallers.client("anna", deadlineMs));
    }

    private ProduceService service() {
        var leaders = new LeaderRouter(SELF, _ -> leadership, routerClock, scheduler);
        var connector =
                UpstreamProduceStream.Connector.of(
                        new PeerClient(nodeId -> Optional.ofNullable(peers.get(nodeId))));
        var access = new AccessControl(Authorizer.ALLOW_ALL);
        var router =
                new RequestPartitionResolver(
                        SELF, () -> image, new EmptyPartitionRegistry(), access);
        return new ProduceService(router, leaders, connector, TestResources.create());
    }

    private ResolvedTopic topic() {
        return new ResolvedTopic(partition.topicId(), "orders", 1);
    }

    private RecordingListener send(ByteBuffer batch) {
        return send(batch, 30_000);
    }

    private RecordingListener send(ByteBuffer batch, long timeoutMs) {
        var listener = new RecordingListener();
        long deadlineMs = routerClock.monotonicMs() + timeoutMs;
        var options = new ProduceSession.Options(Acks.ALL, OptionalInt.empty(), deadlineMs);
        session.append(topic(), partition.partition(), batch, options, listener);
        return listener;
    }

    private RecordingListener sendSequenced(int sequence) {
        return send(TestApiClient.sequenced(7, 0, sequence, "v" + sequence));
    }

    static String value(RecordBatch batch) {
        var reader = RecordReader.open(batch);
        return new String(reader.next().valueBytes(), StandardCharsets.UTF_8);
    }

    private static <T> T await(CompletableFuture<T> future) {
        try {
            return future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private static ApiError notLeader(int epoch) {
        return ApiError.of(ErrorReason.NOT_LEADER, "not here").with("epoch", epoch);
    }

    @Test
    void requestCarriesTopicIdEpochPrincipalAndForwardedHeader() {
        var listener = sendSequenced(0);

        var received = one.next();
        received.store();

        assertThat(received.request().getTopic().getId())
                .isEqualTo(TopicRefs.bytes(partition.topicId()));
        assertThat(received.request().getLeaderEpoch()).isZero();
        var caller =
                ContextHeader.decode(
                        one.headers.get(ContextHeader.KEY), RequestContext.Source.OTHER_NODE, 0);
        assertThat(caller.principal()).isEqualTo(new Principal.User("anna"));
        assertThat(listener.awaitReceipt().baseOffset()).isZero();
        assertThat(listener.released).hasValue(1);
    }

    @Test
    void propagatesCallerDeadline() {
        session.close();
        session = session(Clock.SYSTEM.monotonicMs() + 1_000 * TIMEOUT_SECONDS);

        sendSequenced(0);
        one.next();

        assertThat(one.hasDeadline).isTrue();
    }

    @Test
    void reportsNoLeaderIfRejectedBatchExpires() {
        var listener = send(TestApiClient.batch("v"), 1_000);

        one.next().reject(notLeader(2));

        assertThat(listener.awaitReason()).isEqualTo(ErrorReason.NO_LEADER);
    }

    @Test
    void olderLeaderFindsNoRecordsInConditionalBatch() throws Exception {
        var listener = sendConditional();

        rejectAsOlderLeader(one.next());

        assertThat(listener.awaitReason()).isEqualTo(ErrorReason.INVALID_REQUEST);
        assertThat(one.waiting()).isZero();
    }

    @Test
    void conditionalBatchKeepsItsConditionWhenRetriedAtOlderLeader() throws Exception {
        var listener = sendConditional();
        var first = one.next();
        leadership = new Leadership.Leader(2, 1);
        first.breakStream();

        rejectAsOlderLeader(two.next());

        // The first leader may have stored the batch.
        assertThat(listener.awaitReason()).isEqualTo(ErrorReason.OUTCOME_UNKNOWN);
    }

    private RecordingListener sendConditional() {
        var listener = new RecordingListener();
        var condition = new ProduceCondition(ProduceCondition.Kind.END_OFFSET, 5, null);
        var options =
                new ProduceSession.Options(
                        Acks.ALL,
                        OptionalInt.empty(),
                        routerClock.monotonicMs() + 30_000,
                        false,
                        "",
                        false,
                        condition);
        session.append(topic(), 0, TestApiClient.sequenced(7, 0, 0, "v"), options, listener);
        return listener;
    }

    /// A version without conditional appends looks for records only in the fields 14 and 15.
    private static void rejectAsOlderLeader(FakeProduceLeader.ReceivedRequest received)
            throws Exception {
        assertThat(UnknownFieldSet.parseFrom(received.request().toByteString()).asMap())
                .doesNotContainKeys(14, 15);
        assertThat(received.request().getConditional().getExpectedEndOffset()).isEqualTo(5);
        received.reject(ApiError.badField("payload", "must be records or record_batch"));
    }

    @Test
    void sendsOnlyOneBatchUntilLeaderConfirms() {
        var first = sendSequenced(0);
        sendSequenced(1);

        var received = one.next();
        assertThat(one.waiting()).isZero();
        received.store();

        first.awaitReceipt();
        assertThat(one.next().value()).isEqualTo("v1");
    }

    /// The leader changes while a batch is in flight, and the next batch reaches the new leader
    /// before the first is retried (aio-libs/aiokafka 228).
    @Test
    void preservesOrderAcrossRejectionAndLeaderChange() {
        sendSequenced(0).isCompleted();
        one.next().store();
        var listener = new RecordingListener[5];
        for (int i = 1; i < listener.length; i++) {
            listener[i] = sendSequenced(i);
        }
        var rejected = one.next();
        var later = new FakeProduceLeader.ReceivedRequest[] {one.next(), one.next(), one.next()};
        leadership = new Leadership.Leader(2, 1);

        // The first batch is rejected while the others are still in flight.
        rejected.reject(notLeader(1));
        listener[0] = sendSequenced(5);
        assertThat(two.waiting()).isZero();
        for (var each : later) {
            each.reject(notLeader(1));
        }

        for (int i = 1; i <= 5; i++) {
            var received = two.next();
            assertThat(received.request().getLeaderEpoch()).isEqualTo(1);
            received.store();
        }
        assertThat(two.stored()).containsExactly("v1", "v2", "v3", "v4", "v5");
        for (var each : listener) {
            each.awaitReceipt();
            assertThat(each.released).hasValue(1);
        }
    }

    @Test
    void retriesLeaderThatHasNotLearnedItsEpoch() {
        leadership = new Leadership.Leader(1, 4);
        var listener = sendSequenced(0);

        one.next().reject(notLeader(3));
        one.next().store();

        listener.awaitReceipt();
    }

    @Test
    void waitsForImageWithEpochOfRejection() {
        var listener = sendSequenced(0);

        one.next().reject(notLeader(2));
        leadership = new Leadership.Leader(2, 1);
        var stale = sendSequenced(1);
        leadership = new Leadership.Leader(1, 2);

        one.next().store();
        listener.awaitReceipt();
        one.next().store();
        stale.awaitReceipt();
        assertThat(two.waiting()).isZero();
    }

    @Test
    void retriesSequenceGapCausedByRejectedBatch() {
        sendSequenced(0);
        one.next().store();
        var first = sendSequenced(1);
        var second = sendSequenced(2);
        var rejected = one.next();
        var gapped = one.next();

        rejected.reject(notLeader(1));
        gapped.reject(ApiError.of(ErrorReason.OUT_OF_ORDER_SEQUENCE, "a gap"));
        leadership = new Leadership.Leader(2, 1);

        two.next().store();
        two.next().store();
        first.awaitReceipt();
        second.awaitReceipt();
    }

    @Test
    void reportsSequenceGapCausedByProducer() {
        var listener = sendSequenced(3);

        one.next().reject(ApiError.of(ErrorReason.OUT_OF_ORDER_SEQUENCE, "a gap"));

        assertThat(listener.awaitReason()).isEqualTo(ErrorReason.OUT_OF_ORDER_SEQUENCE);
        assertThat(listener.released).hasValue(1);
    }

    @Test
    void neverResendsUnsequencedBatchWithUnknownOutcome() {
        var interrupted = send(TestApiClient.batch("once"));
        one.next().breakStream();
        assertThat(interrupted.awaitReason()).isEqualTo(ErrorReason.OUTCOME_UNKNOWN);

        var unknown = send(TestApiClient.batch("once too"));
        one.next().reject(ApiError.of(ErrorReason.OUTCOME_UNKNOWN, "leadership ended"));
        assertThat(unknown.awaitReason()).isEqualTo(ErrorReason.OUTCOME_UNKNOWN);

        leadership = new Leadership.Leader(2, 1);
        var next = send(TestApiClient.batch("next"));
        two.next().store();
        next.awaitReceipt();
        assertThat(two.stored()).containsExactly("next");
        assertThat(one.waiting()).isZero();
    }

    @Test
    void resendsUnsequencedBatchKnownNotToBeStored() {
        var listener = send(TestApiClient.batch("once"));
        one.next().reject(notLeader(1));
        leadership = new Leadership.Leader(2, 1);

        two.next().store();

        listener.awaitReceipt();
    }

    @Test
    void resendsSequencedBatchesAfterConnectionFailure() {
        sendSequenced(0);
        one.next().store();
        var first = sendSequenced(1);
        var second = sendSequenced(2);
        one.next();
        one.next().breakStream();
        leadership = new Leadership.Leader(2, 1);

        two.next().store();
        two.next().store();

        first.awaitReceipt();
        second.awaitReceipt();
        assertThat(two.stored()).containsExactly("v1", "v2");
    }

    @Test
    void sendsUnsentBatchToNextLeader() {
        one.close();
        var listener = send(TestApiClient.batch("once"));
        leadership = new Leadership.Leader(2, 1);

        two.next().store();

        listener.awaitReceipt();
    }

    @Test
    void waitsForLeader() {
        leadership = new Leadership.NoLeader(1);
        var listener = sendSequenced(0);
        assertThat(listener.isCompleted()).isFalse();

        leadership = new Leadership.Leader(2, 2);

        two.next().store();
        listener.awaitReceipt();
    }

    @Test
    void failsWithNoLeaderAfterTimeout() {
        leadership = new Leadership.NoLeader(1);

        var listener = send(TestApiClient.batch("v"), 50);

        assertThat(listener.awaitReason()).isEqualTo(ErrorReason.NO_LEADER);
        assertThat(listener.released).hasValue(1);
    }

    @Test
    void reportsUnknownOutcomeIfBatchMayBeStored() {
        var listener = send(TestApiClient.sequenced(7, 0, 0, "v"), 200);
        one.next().breakStream();
        leadership = new Leadership.NoLeader(1);

        assertThat(listener.awaitReason()).isEqualTo(ErrorReason.OUTCOME_UNKNOWN);
    }

    @Test
    void abandonsHungLeaderForNewerOne() {
        var listener = sendSequenced(0);
        one.next();

        leadership = new Leadership.Leader(2, 1);

        two.next().store();
        listener.awaitReceipt();
    }

    @Test
    void topicDeletionFailsWaitingBatch() {
        leadership = new Leadership.NoLeader(0);
        var listener = sendSequenced(0);

        leadership = new Leadership.Deleted();

        assertThat(listener.awaitReason()).isEqualTo(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void passesNonRetriableErrorThrough() {
        var listener = sendSequenced(0);

        one.next()
                .reject(
                        ApiError.of(ErrorReason.NOT_ENOUGH_REPLICAS, "one of two")
                                .with("isr", 1)
                                .with("min_insync_replicas", 2));

        var error = await(listener.error);
        assertThat(error.reason()).isEqualTo(ErrorReason.NOT_ENOUGH_REPLICAS);
        assertThat(error.metadata()).containsEntry("min_insync_replicas", "2");
        assertThat(error.retryDelay()).isEqualTo(ApiError.DEFAULT_RETRY_DELAY);
    }

    @Test
    void closeReleasesWaitingBatches() {
        leadership = new Leadership.NoLeader(0);
        var listener = sendSequenced(0);

        session.close();

        assertThat(listener.released).hasValue(1);
    }

    @Test
    void closeWithoutPendingBatchesCompletesStream() {
        var listener = sendSequenced(0);
        one.next().store();
        listener.awaitReceipt();

        session.close();

        assertThat(one.awaitEnd()).isEqualTo("completed");
    }

    @Test
    void stopRejectsWaitingBatches() {
        leadership = new Leadership.NoLeader(0);
        var listener = sendSequenced(0);

        session.stop();

        assertThat(listener.awaitReason()).isEqualTo(ErrorReason.NODE_STOPPING);
    }

    private ManualScheduler useManualScheduler() {
        var manual = new ManualScheduler();
        routerClock = manual;
        scheduler = manual;
        session.close();
        session = session(RequestContext.NO_DEADLINE);
        return manual;
    }

    @Test
    void remembersConfirmedLeaderWhileBrieflyIdle() {
        var clock = useManualScheduler();
        var first = sendSequenced(0);
        one.next().store();
        first.awaitReceipt();

        clock.advance(900);
        sendSequenced(1);
        sendSequenced(2);

        assertThat(one.next().value()).isEqualTo("v1");
        assertThat(one.next().value()).isEqualTo("v2");
    }

    @Test
    void idleSessionKeepsNoRouteAndNoTimer() {
        var clock = useManualScheduler();
        var first = sendSequenced(0);
        one.next().store();
        first.awaitReceipt();

        clock.advance(1_500);

        assertThat(clock.pendingTimers()).isZero();
    }

    @Test
    void batchThatMayBeStoredWaitsForLeaderUntilItsDeadline() {
        var clock = useManualScheduler();
        var maybeStored = sendSequenced(0);
        var received = one.next();
        leadership = new Leadership.NoLeader(1);
        received.reject(ApiError.of(ErrorReason.OUTCOME_UNKNOWN, "leadership ended"));
        var unsent = sendSequenced(1);

        clock.advance(20_000);
        leadership = new Leadership.Leader(2, 2);
        clock.advance(5);

        assertThat(unsent.awaitReason()).isEqualTo(ErrorReason.NO_LEADER);
        two.next().store();
        maybeStored.awaitReceipt();
    }

    @Test
    void replacedLeaderMayStillRespondToUnsequencedBatch() {
        var clock = useManualScheduler();
        var listener = send(TestApiClient.batch("once"));
        var received = one.next();

        leadership = new Leadership.Leader(2, 1);
        clock.advance(250);
        received.store();

        listener.awaitReceipt();
    }

    @Test
    void unsequencedBatchFailsAsUnknownAtDeadline() {
        var clock = useManualScheduler();
        var listener = send(TestApiClient.batch("once"), 1_000);
        one.next();

        clock.advance(1_000);

        assertThat(listener.awaitReason()).isEqualTo(ErrorReason.OUTCOME_UNKNOWN);
    }

    @Test
    void ignoresResponseToEarlierAttempt() {
        var clock = useManualScheduler();
        var listener = sendSequenced(0);
        var earlier = one.next();
        leadership = new Leadership.Leader(2, 1);
        clock.advance(400);
        var later = two.next();

        earlier.reject(ApiError.of(ErrorReason.NOT_ENOUGH_REPLICAS, "one of two"));
        assertThat(listener.isCompleted()).isFalse();
        later.store();

        listener.awaitReceipt();
    }

    @Test
    void smallBatchDoesNotOvertakeBatchThatWaitsForCredit() {
        var value = "x".repeat(900_000);
        sendSequenced(0);
        one.next().store();
        for (int i = 1; i <= 5; i++) {
            send(TestApiClient.sequenced(7, 0, i, value));
        }
        sendSequenced(6);
        var first = one.next();
        for (int i = 2; i <= 4; i++) {
            one.next();
        }
        assertThat(one.waiting()).isZero();

        first.store();

        assertThat(one.next().value()).hasSameSizeAs(value);
        assertThat(one.next().value()).isEqualTo("v6");
    }

    @Test
    void closeReleasesMemoryOfStructuredRecordsInFlight() {
        useManualScheduler();
        var budget = new MemoryBudget(100);
        budget.charge(10);
        var request =
                ProduceRequest.newBuilder()
                        .setTopic(TestApiClient.topic("orders"))
                        .setRecords(TestApiClient.records("v"));
        var responses = new AtomicInteger();
        var call =
                new ProduceCall(budget, 10, RequestMeters.NONE) {
                    @Override
                    protected void respond(List<Receipt> receipts, List<RecordPosition> positions) {
                        responses.incrementAndGet();
                    }

                    @Override
                    protected void respond(ApiError error) {
                        responses.incrementAndGet();
                    }
                };
        image =
                ClusterImage.EMPTY.with(
                        List.of(
                                new TopicCreated(partition.topicId(), "orders"),
                                new PartitionCreated(
                                        partition.topicId(),
                                        0,
                                        PartitionState.builder(List.of(1), List.of(new UUID(9, 1)))
                                                .build())));
        var encoder = new ProtoRecordBatchEncoder(_ -> 1 << 20, Clock.SYSTEM);
        new ProduceRequestDispatcher(service(), encoder)
                .produce(request.build(), session, RequestContext.NO_DEADLINE, call);
        one.next();

        session.close();

        assertThat(budget.usedBytes()).isZero();
        assertThat(responses).hasValue(0);
    }

    @Test
    void dropsBatchSubmittedAfterClose() {
        session.close();

        var listener = sendSequenced(0);

        assertThat(listener.released).hasValue(1);
        assertThat(listener.isCompleted()).isFalse();
        assertThat(one.waiting()).isZero();
    }

    @Test
    void respectsCreditGrantedByLeader() {
        var value = "x".repeat(900_000);
        sendSequenced(0);
        one.next().store();
        for (int i = 1; i <= 6; i++) {
            send(TestApiClient.sequenced(7, 0, i, value));
        }

        for (int i = 1; i <= 4; i++) {
            one.next();
        }

        assertThat(one.waiting()).isZero();
    }
}
