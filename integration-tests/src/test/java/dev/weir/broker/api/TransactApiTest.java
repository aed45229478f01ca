// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.rejection;
import static dev.weir.testkit.Await.repeatUntil;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AlterQuotasRequest;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.GroupPartition;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.Output;
import dev.weir.api.v1.ProducerIdentity;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscription;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactResponse;
import dev.weir.api.v1.TransactionAbort;
import dev.weir.api.v1.TransactionCommit;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.api.v1.TransactionStart;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.testkit.Await;
import dev.weir.testkit.Latency;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the two ways to use transactions over gRPC: the `Transact` RPC, and a `Consume` stream on
/// which the client sends output records to be committed together with its consumed offsets. The
/// tests use generated stubs and three nodes.
@Tag("long")
class TransactApiTest {

    private static final int PARTITIONS = 3;
    private static final TransactRequest COMMIT =
            TransactRequest.newBuilder().setCommit(TransactionCommit.getDefaultInstance()).build();
    private static final TransactRequest ABORT =
            TransactRequest.newBuilder().setAbort(TransactionAbort.getDefaultInstance()).build();

    private static TestCluster cluster;

    @BeforeAll
    static void startCluster(@TempDir Path directory) {
        cluster = TestCluster.ofThree(directory);
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @AfterEach
    void allowEverything() {
        cluster.useAuthorizer(Authorizer.ALLOW_ALL);
    }

    @Test
    void pipelinedTransactionsAreCommittedOrAbortedAsAWhole() {
        createTopics("piped");
        var stream = transact(cluster.channel(1), start("piped"));
        numbers(0, 300).forEach(value -> stream.send(write("piped", value)));
        var offsets = TransactRequest.newBuilder();
        offsets.getOffsetsBuilder()
                .setGroup("piped")
                .addOffsetsBuilder()
                .setTopic(TestApiClient.topic("piped"))
                .setOffset(1);
        List.of(
                        offsets.build(),
                        COMMIT,
                        write("piped", "a", "b", "c"),
                        ABORT,
                        write("piped", "300"),
                        COMMIT)
                .forEach(stream::send);
        stream.complete();

        assertThat(stream.next().hasStarted()).isTrue();
        assertCommitted(stream.next());
        assertThat(stream.next().getEnded().getCommitted()).isFalse();
        assertCommitted(stream.next());
        stream.awaitCompletion();
        assertThat(committedValues("piped")).containsExactlyInAnyOrderElementsOf(numbers(0, 301));
        awaitCommittedOffsets("piped", 1);
    }

    /// One of several results of a record is rejected, and the others are committed without it
    /// (astubbs/parallel-consumer 261).
    @Test
    void oneFailedWriteAbortsTheOthersAndTheStreamContinues() {
        createTopics("half", "denied");
        new TestApiClient(cluster.channel(1))
                .admin()
                .createTopic(
                        CreateTopicRequest.newBuilder()
                                .setName("small")
                                .setPartitions(1)
                                .putConfigs("max.message.bytes", "1024")
                                .build());
        cluster.useAuthorizer(
                (_, action) -> !action.resource().equals(new Resource.Topic("denied")));
        var sequenced = write("half", "x").toBuilder();
        sequenced.getWriteBuilder().getRecordsBuilder().getSequenceBuilder().setProducerId(1);
        var failures =
                Map.of(
                        ErrorReason.MESSAGE_TOO_LARGE, write("small", "x".repeat(2_000)),
                        ErrorReason.UNKNOWN_TOPIC_OR_PARTITION, write("missing", "x"),
                        ErrorReason.ACL_DENIED, write("denied", "x"),
                        ErrorReason.INVALID_REQUEST, sequenced.build());
        var stream = transact(cluster.channel(1), start("half"));
        var _ = stream.next();

        failures.forEach(
                (reason, failing) -> {
                    List.of(write("half", "a", "b"), failing, write("half", "c"), COMMIT)
                            .forEach(stream::send);
                    assertAborted(stream.next(), reason);
                });
        List.of(write("half", "whole"), COMMIT).forEach(stream::send);

        assertCommitted(stream.next());
        assertThat(committedValues("half")).containsExactly("whole");
    }

    @Test
    void newInstanceFencesTheOldOneWhichCannotReturn() {
        createTopics("fenced");
        var old = transact(cluster.channel(1), start("fenced"), write("fenced", "old"));
        var identity = old.next().getStarted().getProducer();

        var current = transact(cluster.channel(2), start("fenced"), write("fenced", "new"));
        var _ = current.next();
        old.send(COMMIT);

        assertThat(rejection(old.error()).reason()).isEqualTo(ErrorReason.PRODUCER_FENCED);
        var again = transact(cluster.channel(3), start("fenced").setPrevious(identity));
        assertThat(rejection(again.error()).reason()).isEqualTo(ErrorReason.PRODUCER_FENCED);
        current.send(COMMIT);
        assertCommitted(current.next());
        assertThat(committedValues("fenced")).containsExactly("new");
    }

    /// A commit returns an error, but its records are delivered (confluentinc/librdkafka 4558).
    @Test
    void repeatedCommitReportsTheOutcomeAndNeverCommitsAPart() {
        createTopics("repeat");
        var first =
                transact(
                        cluster.channel(1),
                        start("repeat"),
                        write("repeat", "1"),
                        COMMIT,
                        write("repeat", "part"));
        var committed = first.next().getStarted().getProducer();
        var open = first.next().getEnded().getNextProducer();

        // Node 1 has not noticed that the client has given up on its stream.
        var second =
                RecordedStream.open(TransactionServiceGrpc.newStub(cluster.channel(2))::transact);
        second.send(repeatedCommit("repeat", committed));
        assertCommitted(second.next());
        second.send(repeatedCommit("repeat", open));
        assertAborted(second.next(), ErrorReason.TRANSACTION_ABORTED);
        second.send(
                TransactRequest.newBuilder().setStart(start("repeat").setPrevious(open)).build());
        List.of(write("repeat", "2"), COMMIT).forEach(second::send);

        assertThat(second.next().hasStarted()).isTrue();
        assertCommitted(second.next());
        assertThat(committedValues("repeat")).containsExactlyInAnyOrder("1", "2");
    }

    @Test
    void timedOutTransactionIsReportedAndTheStreamContinues() {
        createTopics("slow");
        var stream =
                transact(
                        cluster.channel(2),
                        start("slow").setTimeoutMs(1_000),
                        write("slow", "late"));
        var _ = stream.next();
        awaitStored("slow", 1);
        assertThat(committedValues("slow")).isEmpty();

        List.of(write("slow", "later"), COMMIT).forEach(stream::send);

        assertAborted(stream.next(), ErrorReason.TRANSACTION_ABORTED);
        stream.send(COMMIT);
        assertCommitted(stream.next());
        assertThat(committedValues("slow")).isEmpty();
    }

    @Test
    void invalidRequestsEndTheStream() {
        var channel = cluster.channel(1);
        var noIdentity = repeatedCommit("bad", ProducerIdentity.getDefaultInstance());
        for (var request :
                List.of(
                        COMMIT,
                        write("t", "x"),
                        noIdentity,
                        TransactRequest.getDefaultInstance())) {
            var stream = RecordedStream.open(TransactionServiceGrpc.newStub(channel)::transact);
            stream.send(request);
            assertThat(rejection(stream.error()).reason()).isEqualTo(ErrorReason.INVALID_REQUEST);
        }
        assertThat(rejection(transact(channel, start("")).error()).reason())
                .isEqualTo(ErrorReason.INVALID_REQUEST);
        assertThat(rejection(transact(channel, start("x".repeat(100_000))).error()).reason())
                .isEqualTo(ErrorReason.INVALID_REQUEST);
        for (int timeoutMs : List.of(-1, Integer.MAX_VALUE)) {
            var stream = transact(channel, start("bad").setTimeoutMs(timeoutMs));
            assertThat(rejection(stream.error()).reason())
                    .isEqualTo(ErrorReason.INVALID_TRANSACTION_TIMEOUT);
        }
    }

    @Test
    void streamIsNotReadWhileItsClientExceedsTheQuota() {
        createTopics("quota");
        var security = SecurityServiceGrpc.newBlockingStub(cluster.channel(1));
        var change =
                QuotaAlteration.newBuilder()
                        .setEntity(QuotaEntity.newBuilder().setDefaultUser(true));
        var stream = transact(cluster.channel(1), start("quota"));
        var _ = stream.next();
        var _ =
                security.alterQuotas(
                        AlterQuotasRequest.newBuilder()
                                .addChanges(change.clone().putSet("producer_byte_rate", 2_000))
                                .build());
        try {
            List.of(write("quota", "x".repeat(50_000)), COMMIT).forEach(stream::send);
            awaitStored("quota", 1);

            IntStream.range(0, PARTITIONS)
                    .forEach(
                            partition ->
                                    assertThat(read("quota", partition, 0, 100).getRecordsList())
                                            .isEmpty());
            assertThat(stream.waiting()).isZero();
        } finally {
            var _ =
                    security.alterQuotas(
                            AlterQuotasRequest.newBuilder()
                                    .addChanges(change.addRemove("producer_byte_rate"))
                                    .build());
        }
        assertCommitted(stream.next());
    }

    @Test
    void killedClientDoesNotBlockCommittedReadersUntilItsTransactionTimesOut() {
        createTopics("killed");
        var blockedMs = new ArrayList<Long>();
        for (int round = 0; round < 10; round++) {
            var channel =
                    NettyChannelBuilder.forAddress("127.0.0.1", cluster.node(1 + round % 3).port())
                            .usePlaintext()
                            .build();
            long stored = storedOffsets("killed");
            var _ = transact(channel, start("killed"), write("killed", "open"));
            awaitStored("killed", stored + 1);

            long killedNs = System.nanoTime();
            channel.shutdownNow();

            assertThat(committedValues("killed")).isEmpty();
            blockedMs.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - killedNs));
        }
        Latency.report(
                "median wait of a committed reader for a killed client",
                Duration.ofMillis(blockedMs.stream().sorted().toList().get(5)));
    }

    @Test
    void eachInputCountsOnceWhileStreamsJoinAndAreKilled() throws InterruptedException {
        createTopics("in", "out");
        var inputs = numbers(0, 240);
        var writer =
                transact(
                        cluster.channel(1),
                        start("in"),
                        write("in", inputs.toArray(String[]::new)),
                        COMMIT);
        writer.complete();
        var start = consumeStart("once", "in").setMaxRecords(4).build();
        var streams = new ArrayList<>(List.of(new TestConsumeStream(cluster.channel(1), start)));

        // The last offset of each partition is a marker.
        for (int step = 1; committedOffsets("once") < inputs.size() + PARTITIONS; step++) {
            assertThat(step).isLessThan(5_000);
            if (step % 10 == 0 && step <= 50) {
                streams.add(new TestConsumeStream(cluster.channel(1 + step / 10 % 3), start));
                if (streams.size() > 2) {
                    streams.removeFirst().cancel();
                }
            }
            for (int i = 0; i < streams.size(); i++) {
                switch (streams.get(i).received.poll(5, TimeUnit.MILLISECONDS)) {
                    case null -> {}
                    case ConsumeResponse delivery ->
                            streams.get(i).result(delivery.getDeliveryId(), copy(delivery, "out"));
                    case Object end -> {
                        assertThat(end).isEqualTo(ErrorReason.TRANSACTION_ABORTED);
                        streams.set(i, new TestConsumeStream(cluster.channel(2), start));
                    }
                }
            }
        }

        for (var stream : streams) {
            stream.end();
        }
        assertThat(committedValues("out")).containsExactlyInAnyOrderElementsOf(inputs);
    }

    @Test
    void abortedResultsEndTheStreamAndTheNextOneRedeliversEveryPartition()
            throws InterruptedException {
        createTopics("source", "sink");
        append("source", numbers(0, 30));
        var start = consumeStart("again", "source").build();
        var first = new TestConsumeStream(cluster.channel(1), start);
        var deliveries =
                List.of(
                        (ConsumeResponse) first.next(),
                        (ConsumeResponse) first.next(),
                        (ConsumeResponse) first.next());

        first.result(2, copy(deliveries.get(0), "sink"), copy(deliveries.get(1), "missing"));
        first.result(3, copy(deliveries.get(2), "sink"));

        assertThat(first.next()).isEqualTo(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);
        var second = new TestConsumeStream(cluster.channel(2), start);
        for (int i = 0; i < PARTITIONS; i++) {
            var delivery = (ConsumeResponse) second.next();
            second.result(delivery.getDeliveryId(), copy(delivery, "sink"));
        }
        second.end();
        assertThat(committedValues("sink")).containsExactlyInAnyOrderElementsOf(numbers(0, 30));
    }

    /// Waits for the revocation timeout of 45 seconds.
    @Test
    @Tag("transactions")
    void lateResultForAReassignedPartitionIsNotWritten() throws InterruptedException {
        createTopics("late", "late-out");
        append("late", numbers(0, 30));
        var start = consumeStart("late", "late").build();
        var slow = new TestConsumeStream(cluster.channel(1), start);
        var outputs = new Output[PARTITIONS];
        for (int i = 0; i < PARTITIONS; i++) {
            outputs[i] = copy((ConsumeResponse) slow.next(), "late-out");
        }
        var other = new TestConsumeStream(cluster.channel(2), start);
        var moved = (ConsumeResponse) other.received.poll(90, TimeUnit.SECONDS);
        other.result(1, copy(moved, "late-out"));

        slow.result(PARTITIONS, outputs);

        assertThat(slow.next()).isEqualTo(ErrorReason.TRANSACTION_ABORTED);
        for (int id = 2; id <= PARTITIONS; id++) {
            other.result(id, copy((ConsumeResponse) other.next(), "late-out"));
        }
        other.end();
        assertThat(committedValues("late-out")).containsExactlyInAnyOrderElementsOf(numbers(0, 30));
    }

    @Test
    void resultsNeedNoPermissionForATransactionalId() throws InterruptedException {
        createTopics("plain", "copy");
        append("plain", List.of("a"));
        cluster.useAuthorizer(
                (_, action) -> !(action.resource() instanceof Resource.TransactionalId));
        var stream =
                new TestConsumeStream(cluster.channel(3), consumeStart("plain", "plain").build());

        stream.result(1, copy((ConsumeResponse) stream.next(), "copy"));
        stream.end();

        assertThat(committedValues("copy")).containsExactly("a");
    }

    @Test
    void resultsWithAWrongIdOrMixedWithProcessedAreRejected() throws InterruptedException {
        createTopics("wrong");
        append("wrong", List.of("a"));
        List<BiConsumer<TestConsumeStream, ConsumeResponse>> mistakes =
                List.of(
                        (stream, _) -> stream.result(2),
                        (stream, _) -> IntStream.of(1, 1).forEach(stream::result),
                        (stream, delivery) -> {
                            stream.processed(delivery);
                            stream.result(1);
                        },
                        (stream, delivery) -> {
                            stream.result(1);
                            stream.processed(delivery);
                        });
        for (int i = 0; i < mistakes.size(); i++) {
            var stream =
                    new TestConsumeStream(
                            cluster.channel(1), consumeStart("wrong" + i, "wrong").build());
            mistakes.get(i).accept(stream, (ConsumeResponse) stream.next());
            assertThat(stream.next()).isEqualTo(ErrorReason.INVALID_REQUEST);
        }
    }

    private static void createTopics(String... names) {
        Stream.of(names).forEach(name -> cluster.createTopic(name, PARTITIONS));
        cluster.awaitMetadataSync();
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }

    private static TransactionStart.Builder start(String transactionalId) {
        return TransactionStart.newBuilder().setTransactionalId(transactionalId);
    }

    private static RecordedStream<TransactRequest, TransactResponse> transact(
            Channel channel, TransactionStart.Builder start, TransactRequest... requests) {
        var stream = RecordedStream.open(TransactionServiceGrpc.newStub(channel)::transact);
        stream.send(TransactRequest.newBuilder().setStart(start).build());
        Stream.of(requests).forEach(stream::send);
        return stream;
    }

    private static TransactRequest repeatedCommit(
            String transactionalId, ProducerIdentity producer) {
        var commit =
                TransactionCommit.newBuilder()
                        .setTransactionalId(transactionalId)
                        .setProducer(producer);
        return TransactRequest.newBuilder().setCommit(commit).build();
    }

    private static TransactRequest write(String topic, String... values) {
        return TransactRequest.newBuilder().setWrite(output(topic, List.of(values))).build();
    }

    /// Each value is also the key of its record.
    private static Output output(String topic, List<String> values) {
        var output = Output.newBuilder().setTopic(TestApiClient.topic(topic));
        for (var value : values) {
            var bytes = ByteString.copyFromUtf8(value);
            output.getRecordsBuilder().addRecordsBuilder().setKey(bytes).setValue(bytes);
        }
        return output.build();
    }

    private static Output copy(ConsumeResponse delivery, String topic) {
        return output(
                topic,
                delivery.getRecordsList().stream()
                        .map(each -> each.getValue().toStringUtf8())
                        .toList());
    }

    private static void append(String topic, List<String> values) {
        var request =
                AppendRequest.newBuilder()
                        .setTopic(TestApiClient.topic(topic))
                        .setRecords(output(topic, values).getRecords());
        var _ = new TestApiClient(cluster.channel(1)).produce().append(request.build());
    }

    private static ConsumeStart.Builder consumeStart(String group, String topic) {
        return ConsumeStart.newBuilder()
                .setGroup(group)
                .setSubscription(Subscription.newBuilder().addTopics(topic));
    }

    private static void assertCommitted(TransactResponse response) {
        assertThat(response.getEnded().getCommitted()).as("%s", response).isTrue();
    }

    private static void assertAborted(TransactResponse response, ErrorReason reason) {
        assertThat(response.getEnded().getCommitted()).isFalse();
        assertThat(rejection(response.getEnded().getError()).reason()).isEqualTo(reason);
    }

    /// Reads each partition up to its current high watermark. It waits for open transactions, but
    /// not until their default timeout of 60 s.
    private static List<String> committedValues(String topic) {
        var values = new ArrayList<String>();
        for (int partition : IntStream.range(0, PARTITIONS).toArray()) {
            long endOffset = read(topic, partition, 0, 0).getHighWatermark();
            var offset = new AtomicLong();
            repeatUntil(
                    "no transaction is open",
                    Duration.ofSeconds(20),
                    () -> offset.get() >= endOffset,
                    () -> {
                        var response = read(topic, partition, offset.get(), 20);
                        response.getRecordsList()
                                .forEach(record -> values.add(record.getValue().toStringUtf8()));
                        offset.set(response.getNextOffset());
                    });
        }
        return values;
    }

    private static ReadResponse read(String topic, int partition, long offset, int maxWaitMs) {
        var request =
                ReadRequest.newBuilder()
                        .setTopic(TestApiClient.topic(topic))
                        .setPartition(partition)
                        .setStart(StartPosition.newBuilder().setOffset(offset))
                        .setMaxWaitMs(maxWaitMs);
        return new TestApiClient(cluster.channel(1)).fetch().read(request.build());
    }

    private static long storedOffsets(String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToLong(partition -> read(topic, partition, 0, 0).getHighWatermark())
                .sum();
    }

    private static void awaitStored(String topic, long offsets) {
        await(() -> storedOffsets(topic) >= offsets);
    }

    private static long committedOffsets(String group) {
        try {
            return GroupServiceGrpc.newBlockingStub(cluster.channel(3))
                    .describeGroup(DescribeGroupRequest.newBuilder().setGroup(group).build())
                    .getPartitionsList()
                    .stream()
                    .mapToLong(GroupPartition::getCommittedOffset)
                    .sum();
        } catch (StatusRuntimeException e) {
            assertThat(rejection(e).reason()).isEqualTo(ErrorReason.UNKNOWN_GROUP);
            return 0;
        }
    }

    private static void awaitCommittedOffsets(String group, long sum) {
        await(() -> committedOffsets(group) == sum);
    }

    private static void await(BooleanSupplier condition) {
        Await.await().atMost(Duration.ofSeconds(20)).until(condition::getAsBoolean);
    }
}
