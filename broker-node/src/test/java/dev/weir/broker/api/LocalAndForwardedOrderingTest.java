// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.foundation.security.TestCallers;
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
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;
import dev.weir.time.Clock;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/// Tests that the batches of one produce session keep their order when leadership moves between
/// this node and another. The local replica and the remote leader are fakes.
class LocalAndForwardedOrderingTest {

    private static final int SELF = 9;
    private static final int OTHER = 1;
    private static final long TIMEOUT_SECONDS = 20;

    private final TopicIdPartition partition = new TopicIdPartition(UUID.randomUUID(), 0);
    private final FakeProduceLeader other = new FakeProduceLeader();
    private final FakeReplica replica = new FakeReplica();
    private final LinkedBlockingQueue<String> results = new LinkedBlockingQueue<>();
    private final StreamTimer timers = new StreamTimer();
    private volatile ClusterImage image = imageLedBy(SELF, 0);
    private int sequence;

    /// Runs once, inside the forwarder's next task that looks up the leader.
    private final AtomicReference<Runnable> onLookup = new AtomicReference<>(() -> {});

    private final RequestPartitionResolver router =
            new RequestPartitionResolver(
                    SELF, () -> image, new OnePartition(), new AccessControl(Authorizer.ALLOW_ALL));
    private final ProduceSession session =
            new ProduceService(
                            router,
                            new LeaderRouter(
                                    SELF,
                                    id -> {
                                        onLookup.getAndSet(() -> {}).run();
                                        return router.leader(id);
                                    },
                                    Clock.SYSTEM,
                                    timers),
                            UpstreamProduceStream.Connector.of(
                                    new PeerClient(_ -> Optional.of(other.channel()))),
                            TestResources.create())
                    .openSession(TestCallers.client("anna", RequestContext.NO_DEADLINE));

    /// A replica that queues produce commands for the test to complete.
    private final class FakeReplica implements Partition {

        final LinkedBlockingQueue<ReceivedCommand> received = new LinkedBlockingQueue<>();

        /// The latest epoch in which the replica has been notified that it is the leader.
        volatile int epoch;

        ReceivedCommand next() throws InterruptedException {
            var next = received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            assertThat(next).isNotNull();
            return next;
        }

        @Override
        public TopicIdPartition id() {
            return partition;
        }

        @Override
        public void produce(ProduceParams command, ProduceListener listener) {
            received.add(new ReceivedCommand(command, listener));
        }

        @Override
        public PendingFetch fetch(FetchParams command, FetchListener listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void listOffsets(
                OffsetQuery request, OptionalInt leaderEpoch, ListOffsetsListener listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<ReplicaDiagnostics> report() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<OffsetInspection> contentAt(long offset) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isLeaderInEpoch(int leaderEpoch) {
            return epoch == leaderEpoch;
        }

        @Override
        public PartitionStatus status() {
            throw new UnsupportedOperationException();
        }
    }

    private record ReceivedCommand(ProduceParams command, ProduceListener listener) {

        void respond(ProduceOutcome outcome) {
            listener.onOutcome(outcome);
            listener.onBatchReleased();
        }
    }

    private final class OnePartition implements PartitionRegistry {

        @Override
        public Optional<Partition> find(TopicIdPartition id) {
            return Optional.of(replica);
        }

        @Override
        public Collection<Partition> all() {
            return List.of(replica);
        }

        @Override
        public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
            throw new UnsupportedOperationException();
        }
    }

    @AfterEach
    void close() {
        session.close();
        timers.close();
        other.close();
    }

    @Test
    void lateLocalResponseDoesNotCompleteRemoteAttempt() throws Exception {
        // given: a batch that is forwarded, retried locally without a response, and then forwarded
        // to a newer leader
        image = imageLedBy(OTHER, 0);
        produce("a");
        other.next().reject(ApiError.of(ErrorReason.NOT_LEADER, "not here").with("epoch", 1));
        image = imageLedBy(SELF, 1);
        var local = replica.next();
        image = imageLedBy(OTHER, 2);
        var remote = other.next();

        // when
        local.respond(new ProduceOutcome.LogDirFull("no room"));
        remote.store();

        // then
        assertThat(nextResult()).isEqualTo("a");
    }

    private ClusterImage imageLedBy(int leader, int epoch) {
        var state =
                PartitionState.builder(
                                List.of(SELF, OTHER),
                                List.of(new UUID(9, SELF), new UUID(9, OTHER)))
                        .leader(OptionalInt.of(leader))
                        .leaderEpoch(epoch)
                        .partitionEpoch(epoch)
                        .build();
        return ClusterImage.EMPTY.with(
                List.of(
                        new TopicCreated(partition.topicId(), "t"),
                        new PartitionCreated(partition.topicId(), 0, state)));
    }

    /// Sends a batch with a sequence number, so that it can be retried if there is no response.
    private void produce(String value) {
        var topic = image.topics().topic(partition.topicId()).orElseThrow();
        long deadlineMs = Clock.SYSTEM.monotonicMs() + 30_000;
        session.append(
                ResolvedTopic.of(topic),
                partition.partition(),
                TestApiClient.sequenced(7, 0, sequence++, value),
                new ProduceSession.Options(Acks.ALL, OptionalInt.empty(), deadlineMs),
                new ProduceBatchListener() {
                    @Override
                    public void onStored(ProduceReceipt receipt) {
                        results.add(value);
                    }

                    @Override
                    public void onRejected(ApiError error) {
                        results.add(value + " " + error.reason());
                    }
                });
    }

    private static ProduceOutcome notLeader(int leader, int epoch) {
        return new ProduceOutcome.Rejected(new NotLeaderHint(leader, epoch), false);
    }

    private String nextResult() throws InterruptedException {
        return results.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void preservesOrderWhenLeadershipMovesAway() throws Exception {
        produce("first");
        produce("second");
        image = imageLedBy(OTHER, 1);
        produce("third");
        assertThat(other.waiting()).isZero();

        // The replica learns of the new leader only now.
        replica.next().respond(notLeader(OTHER, 1));
        replica.next().respond(notLeader(OTHER, 1));

        for (var value : List.of("first", "second", "third")) {
            var received = other.next();
            assertThat(received.value()).isEqualTo(value);
            received.store();
            assertThat(nextResult()).isEqualTo(value);
        }
    }

    @Test
    void preservesOrderWhenLeadershipMovesAwayAndBack() throws Exception {
        produce("first");
        image = imageLedBy(SELF, 2);
        produce("second");
        var first = replica.next();
        assertThat(first.command().leaderEpoch()).hasValue(0);
        assertThat(replica.received).isEmpty();

        first.respond(notLeader(OTHER, 1));

        for (var value : List.of("first", "second")) {
            var received = replica.next();
            assertThat(ForwardedProduceTest.value(RecordBatch.at(received.command().batch(), 0)))
                    .isEqualTo(value);
            assertThat(received.command().leaderEpoch()).hasValue(2);
            received.respond(accepted());
            assertThat(nextResult()).isEqualTo(value);
        }
    }

    @Test
    void preservesOrderWhenBatchIsReturnedWhileALaterOneIsBeingQueued() throws Exception {
        produce("first");
        var first = replica.next();
        image = imageLedBy(SELF, 2);
        onLookup.set(() -> first.respond(notLeader(OTHER, 1)));

        produce("second");

        for (var value : List.of("first", "second")) {
            var received = replica.next();
            assertThat(ForwardedProduceTest.value(RecordBatch.at(received.command().batch(), 0)))
                    .isEqualTo(value);
            received.respond(accepted());
            assertThat(nextResult()).isEqualTo(value);
        }
    }

    @Test
    void preservesOrderWhileLocalReplicaLearnsItLeads() throws Exception {
        image = imageLedBy(SELF, 1);
        produce("first");
        produce("second");
        var first = replica.next();

        replica.epoch = 1;
        produce("third");
        assertThat(replica.received).isEmpty();
        first.respond(notLeader(OTHER, 0));

        for (var value : List.of("first", "second", "third")) {
            var received = replica.next();
            assertThat(ForwardedProduceTest.value(RecordBatch.at(received.command().batch(), 0)))
                    .isEqualTo(value);
            received.respond(accepted());
            assertThat(nextResult()).isEqualTo(value);
        }
    }

    @Test
    void locallyAppendedBatchDoesNotBlockForwarding() throws Exception {
        produce("first");
        image = imageLedBy(OTHER, 1);
        produce("second");
        assertThat(other.waiting()).isZero();

        replica.next().listener().onBatchReleased();

        assertThat(other.next().value()).isEqualTo("second");
    }

    private static ProduceOutcome accepted() {
        return new ProduceOutcome.Accepted(
                new ProduceReceipt(
                        0,
                        1,
                        2,
                        Durability.FSYNC,
                        List.of(SELF),
                        List.of(SELF),
                        false,
                        ProduceReceipt.NO_TIMESTAMP));
    }
}
