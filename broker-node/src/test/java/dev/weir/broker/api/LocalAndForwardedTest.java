// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.produce.BatchListener;
import dev.weir.broker.produce.NodeLeaders;
import dev.weir.broker.produce.Sender;
import dev.weir.broker.produce.Senders;
import dev.weir.broker.routing.Forwarding;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.TestCallers;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.record.RecordBatch;
import dev.weir.replica.FetchCommand;
import dev.weir.replica.FetchListener;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceCommand;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.NotLeader;
import dev.weir.replica.core.OffsetContent;
import dev.weir.replica.core.OffsetQuestion;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.Receipt;
import dev.weir.replica.core.ReplicaReport;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaChange;
import dev.weir.turns.StreamTimers;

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

/// What one sender's batches do when leadership moves between this node and another: a fake replica
/// here, a fake leader there.
class LocalAndForwardedTest {

    private static final int SELF = 9;
    private static final int OTHER = 1;
    private static final long PATIENCE_S = 20;

    private final TopicIdPartition partition = new TopicIdPartition(UUID.randomUUID(), 0);
    private final FakeLeader other = new FakeLeader();
    private final FakeReplica replica = new FakeReplica();
    private final LinkedBlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private final StreamTimers timers = new StreamTimers();
    private volatile ClusterImage image = led(SELF, 0);
    private int sequence;
    private final PartitionRouter router =
            new PartitionRouter(
                    SELF, () -> image, new OnePartition(), new Access(Authorizer.ALLOW_ALL));
    private final Forwarding forwarding =
            new Forwarding(
                    SELF,
                    router::leader,
                    _ -> Optional.of(other.channel()),
                    timers,
                    new FetchMemory(1 << 20));
    private final Sender sender =
            new Senders(router, new NodeLeaders(forwarding), RequestMeters.NONE)
                    .of(TestCallers.client("anna", Caller.NO_DEADLINE));

    /// A replica whose mailbox is the test.
    private final class FakeReplica implements Partition {

        final LinkedBlockingQueue<Came> came = new LinkedBlockingQueue<>();

        /// The newest leadership of its own of which it has heard.
        volatile int epoch;

        Came next() throws InterruptedException {
            var next = came.poll(PATIENCE_S, TimeUnit.SECONDS);
            assertThat(next).isNotNull();
            return next;
        }

        @Override
        public TopicIdPartition id() {
            return partition;
        }

        @Override
        public void produce(ProduceCommand command, ProduceListener listener) {
            came.add(new Came(command, listener));
        }

        @Override
        public PendingFetch fetch(FetchCommand command, FetchListener listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void listOffsets(
                OffsetQuestion question, OptionalInt leaderEpoch, ListOffsetsListener listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<ReplicaReport> report() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<OffsetContent> contentAt(long offset) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean leadsIn(int leaderEpoch) {
            return epoch == leaderEpoch;
        }

        @Override
        public PartitionStatus status() {
            throw new UnsupportedOperationException();
        }
    }

    private record Came(ProduceCommand command, ProduceListener listener) {

        void answer(ProduceOutcome outcome) {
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
        public void apply(long metadataOffset, List<ReplicaChange> changes) {
            throw new UnsupportedOperationException();
        }
    }

    @AfterEach
    void close() {
        sender.close();
        timers.close();
        other.close();
    }

    @Test
    void aLateAnswerFromHereIsNoneToAnAttemptElsewhere() throws Exception {
        // given: forwarded, led here by now, silence, and sent to a newer leader
        image = led(OTHER, 0);
        produce("a");
        other.next().refuse(ApiError.of(ErrorReason.NOT_LEADER, "not here").with("epoch", 1));
        image = led(SELF, 1);
        var here = replica.next();
        image = led(OTHER, 2);
        var there = other.next();

        // when
        here.answer(new ProduceOutcome.LogDirFull("no room"));
        there.store();

        // then
        assertThat(nextAnswer()).isEqualTo("a");
    }

    private ClusterImage led(int leader, int epoch) {
        var state =
                new PartitionState(
                        List.of(SELF, OTHER),
                        List.of(new UUID(9, SELF), new UUID(9, OTHER)),
                        List.of(SELF, OTHER),
                        List.of(),
                        List.of(),
                        OptionalInt.of(leader),
                        epoch,
                        epoch,
                        false,
                        DeletionBoundary.NONE);
        return ClusterImage.EMPTY.with(
                List.of(
                        new TopicCreated(partition.topicId(), "t"),
                        new PartitionCreated(partition.topicId(), 0, state)));
    }

    /// With a sequence: it may be sent again when nobody answers.
    private void produce(String value) {
        var topic = image.topics().topic(partition.topicId()).orElseThrow();
        long deadlineMs = StreamTimers.nowMs() + 30_000;
        sender.append(
                topic,
                partition.partition(),
                ApiClient.sequenced(7, 0, sequence++, value),
                new Sender.Terms(Acks.ALL, OptionalInt.empty(), deadlineMs),
                new BatchListener() {
                    @Override
                    public void stored(Receipt receipt) {
                        answers.add(value);
                    }

                    @Override
                    public void refused(ApiError error) {
                        answers.add(value + " " + error.reason());
                    }
                });
    }

    private static ProduceOutcome notLeader(int leader, int epoch) {
        return new ProduceOutcome.Refused(new NotLeader(leader, epoch), false);
    }

    private String nextAnswer() throws InterruptedException {
        return answers.poll(PATIENCE_S, TimeUnit.SECONDS);
    }

    @Test
    void aBatchDoesNotPassThoseThatWaitHereWhenTheLeaderMovesAway() throws Exception {
        produce("first");
        produce("second");
        image = led(OTHER, 1);
        produce("third");
        assertThat(other.waiting()).isZero();

        // The replica hears of the new leader only now.
        replica.next().answer(notLeader(OTHER, 1));
        replica.next().answer(notLeader(OTHER, 1));

        for (var value : List.of("first", "second", "third")) {
            var came = other.next();
            assertThat(came.value()).isEqualTo(value);
            came.store();
            assertThat(nextAnswer()).isEqualTo(value);
        }
    }

    @Test
    void aBatchDoesNotPassThoseThatWaitHereWhenTheLeaderMovesAwayAndBack() throws Exception {
        produce("first");
        image = led(SELF, 2);
        produce("second");
        var first = replica.next();
        assertThat(first.command().leaderEpoch()).hasValue(0);
        assertThat(replica.came).isEmpty();

        first.answer(notLeader(OTHER, 1));

        for (var value : List.of("first", "second")) {
            var came = replica.next();
            assertThat(ForwardedProduceTest.value(RecordBatch.at(came.command().batch(), 0)))
                    .isEqualTo(value);
            assertThat(came.command().leaderEpoch()).hasValue(2);
            came.answer(accepted());
            assertThat(nextAnswer()).isEqualTo(value);
        }
    }

    @Test
    void aBatchDoesNotPassOneThatCameBeforeTheReplicaHadHeardThatItLeads() throws Exception {
        image = led(SELF, 1);
        produce("first");
        produce("second");
        var first = replica.next();

        replica.epoch = 1;
        produce("third");
        assertThat(replica.came).isEmpty();
        first.answer(notLeader(OTHER, 0));

        for (var value : List.of("first", "second", "third")) {
            var came = replica.next();
            assertThat(ForwardedProduceTest.value(RecordBatch.at(came.command().batch(), 0)))
                    .isEqualTo(value);
            came.answer(accepted());
            assertThat(nextAnswer()).isEqualTo(value);
        }
    }

    @Test
    void whatWasAppendedHereHoldsNobodyUp() throws Exception {
        produce("first");
        image = led(OTHER, 1);
        produce("second");
        assertThat(other.waiting()).isZero();

        replica.next().listener().onBatchReleased();

        assertThat(other.next().value()).isEqualTo("second");
    }

    private static ProduceOutcome accepted() {
        return new ProduceOutcome.Accepted(
                new Receipt(
                        0,
                        1,
                        2,
                        Durability.FSYNC,
                        List.of(SELF),
                        List.of(SELF),
                        false,
                        Receipt.NO_TIME));
    }
}
