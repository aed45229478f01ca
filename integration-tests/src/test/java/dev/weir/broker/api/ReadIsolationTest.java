// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.Finding;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.client.AdminResults;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.IsolationLevel;
import dev.weir.client.LeaderRouting;
import dev.weir.client.NewTopic;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.it.TestTools;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/// Tests that every kind of reader gets those transactional records that its isolation level
/// allows, in a cluster of three nodes.
@Tag("long")
@Timeout(120)
class ReadIsolationTest {

    private static final Duration POLL = Duration.ofMillis(50);
    private static final int CORRUPT_POSITION = 5_000;
    private static final long TIME_MS = System.currentTimeMillis();
    private static final ReaderConfig UNCOMMITTED =
            ReaderConfig.DEFAULT.withIsolationLevel(IsolationLevel.READ_UNCOMMITTED);

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static WeirClient client;
    private static KafkaProducer<String, String> first;
    private static KafkaProducer<String, String> second;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory, Map.of("log.scrub.interval.ms", "1000"));
        client = WeirClient.connect(address(1));
        first = producer("first");
        second = producer("second");
    }

    @AfterAll
    static void stop() {
        first.close(Duration.ZERO);
        second.close(Duration.ZERO);
        client.close();
        cluster.close();
    }

    @Test
    void readersWaitForOpenTransactionAndThenReachTheEnd() throws Exception {
        var partition = createTopic("behind");
        begin(first, partition, "open");
        begin(second, partition, "committed");
        second.commitTransaction();

        try (var reader = client.reader(ReaderConfig.DEFAULT);
                var kafka = kafkaConsumer("read_committed", partition)) {
            await(() -> reader.endOffset(partition) == 3);
            reader.assign(partition, StartPosition.EARLIEST);
            await(
                    () ->
                            reader.poll(POLL).isEmpty()
                                    && reader.lastStableOffset(partition).isPresent());
            assertThat(reader.position(partition)).hasValue(0);
            assertThat(reader.lag(partition)).hasValue(0);
            assertThat(reader.offsetFor(partition, StartPosition.LATEST)).isZero();
            assertThat(kafka.poll(POLL)).isEmpty();
            assertThat(kafka.endOffsets(kafka.assignment())).containsValue(0L);
            assertThat(readTo(3, UNCOMMITTED, partition)).containsExactly("open", "committed");
            assertThat(client.admin().explainRecord(partition, 1).getFindingsList())
                    .extracting(Finding::getCode)
                    .containsExactly(
                            FindingCode.FINDING_CODE_RECORD_NOT_STABLE,
                            FindingCode.FINDING_CODE_TRANSACTION_OPEN);

            first.abortTransaction();

            assertThat(readTo(3, reader, partition)).containsExactly("committed");
            assertThat(readTo(3, kafka)).containsExactly("committed");
        }
    }

    @Test
    void explainNamesTransactionalIdOnlyToThoseWhoMayDescribeIt() throws Exception {
        var partition = createTopic("named");
        begin(first, partition, "open");
        try {
            assertThat(
                            client.admin()
                                    .explainPartition(partition)
                                    .getFindingsList()
                                    .getLast()
                                    .getCause())
                    .contains("wait at offset 0 for the transaction of \"first\"");
            var describe =
                    new Authorizer.Action(
                            Authorizer.Operation.DESCRIBE,
                            new Authorizer.Resource.TransactionalId("first"));
            cluster.useAuthorizer((_, action) -> !action.equals(describe));

            var finding = client.admin().explainPartition(partition).getFindingsList().getLast();

            assertThat(finding.getCode()).isEqualTo(FindingCode.FINDING_CODE_TRANSACTION_OPEN);
            assertThat(finding.toString()).doesNotContain("first");
        } finally {
            cluster.useAuthorizer((_, _) -> true);
            first.abortTransaction();
        }
    }

    /// A lookup by timestamp with `read_committed` returns an offset beyond the last stable offset
    /// (redpanda-data/redpanda 3161).
    @Test
    void timestampLookupEndsAtTheLastStableOffset() throws Exception {
        var partition = createTopic("timed");
        begin(first, partition, "open");
        try (var reader = client.reader(ReaderConfig.DEFAULT);
                var committed = kafkaConsumer("read_committed", partition);
                var uncommitted = kafkaConsumer("read_uncommitted", partition)) {
            first.send(new ProducerRecord<>(partition.topic(), 0, TIME_MS + 1, null, "later"))
                    .get();
            var times = Map.of(committed.assignment().iterator().next(), TIME_MS + 1);

            assertThat(committed.offsetsForTimes(times).values()).containsOnlyNulls();
            assertThat(uncommitted.offsetsForTimes(times).values())
                    .singleElement()
                    .matches(found -> found.offset() == 1);
            assertThat(reader.offsetFor(partition, StartPosition.atTimestamp(TIME_MS + 1)))
                    .isZero();
        } finally {
            first.abortTransaction();
        }
    }

    /// `read_uncommitted` leaves out the records of aborted transactions (redpanda-data/redpanda
    /// 6630).
    @Test
    void onlyUncommittedReadersGetAbortedRecordsFromAnyNode() throws Exception {
        var partition = writeAbortedAndCommitted("aborted");

        for (int node = 1; node <= 3; node++) {
            var stub = FetchServiceGrpc.newBlockingStub(cluster.channel(node));
            var topic = TestApiClient.topic(partition.topic());
            var uncommitted = dev.weir.api.v1.IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
            // The smallest limit makes the node read on, because it gets one batch at a time.
            var read = ReadRequest.newBuilder().setTopic(topic).setMaxBytes(1);
            read.getStartBuilder().setEarliest(true);
            var search = SearchRequest.newBuilder().setTopic(topic);

            assertThat(stub.read(read.build()).getRecords(0).getOffset()).isEqualTo(2);
            assertThat(
                            stub.read(read.setIsolationLevel(uncommitted).build())
                                    .getRecords(0)
                                    .getOffset())
                    .isZero();
            assertThat(stub.search(search.build()).getRecordsCount()).isOne();
            var forwards = stub.search(search.clone().setOldestFirst(true).build());
            assertThat(forwards.getRecordsCount()).isOne();
            assertThat(forwards.getEnded()).isTrue();
            assertThat(stub.search(search.setIsolationLevel(uncommitted).build()).getRecordsCount())
                    .isEqualTo(3);
            assertThat(
                            TestApiClient.rejection(
                                            () -> stub.read(read.setIsolationLevelValue(7).build()))
                                    .reason())
                    .isEqualTo(ErrorReason.INVALID_REQUEST);

            // Two of the nodes forward the subscription, or serve it as followers.
            try (var forwarding =
                            WeirClient.connect(
                                    ConnectionConfig.of(address(node))
                                            .withRouting(LeaderRouting.VIA_BOOTSTRAP));
                    var committedReader = forwarding.reader(ReaderConfig.DEFAULT);
                    var uncommittedReader = forwarding.reader(UNCOMMITTED)) {
                committedReader.assign(partition, StartPosition.EARLIEST);
                uncommittedReader.assign(partition, StartPosition.EARLIEST);
                assertThat(readTo(6, committedReader, partition)).containsExactly("kept");
                assertThat(readTo(6, uncommittedReader, partition)).hasSize(3);
            }
            assertThat(readTo(6, ReaderConfig.DEFAULT.withRack("rack-" + node), partition))
                    .containsExactly("kept");
        }
        try (var committed = kafkaConsumer("read_committed", partition);
                var uncommitted = kafkaConsumer("read_uncommitted", partition)) {
            assertThat(readTo(6, committed)).containsExactly("kept");
            assertThat(readTo(6, uncommitted)).containsExactly("aborted", "kept", "aborted");
        }
    }

    /// A group's lag stays at 1 behind a transaction (confluentinc/librdkafka 2539).
    @Test
    void consumersCommitPastMarkersAndAbortedRecords() throws Exception {
        var partition = writeAbortedAndCommitted("lag");

        var config =
                ConsumerConfig.builder("java").topics(partition.topic()).manualCommit().build();
        try (var consumer = client.consumer(config)) {
            assertThat(consumer.poll(Duration.ofSeconds(60))).hasSize(1);
            consumer.commitSync();
        }
        assertThat(AdminResults.lag(client.admin().describeGroup("java").getPartitions(0)))
                .hasValue(0);

        var start =
                ConsumeStart.newBuilder()
                        .setGroup("stub")
                        .setMaxDeliveries(1)
                        .setSubscription(Subscription.newBuilder().addTopics(partition.topic()));
        var stream = new TestConsumeStream(cluster.channel(2), start.build());
        assertThat(stream.values(1)).containsExactly("kept");
        await(() -> committedOffset("stub") == 6);
        begin(first, partition, "aborted");
        first.abortTransaction();
        await(() -> committedOffset("stub") == 8);
        stream.end();
    }

    @Test
    void markersDoNotCountAsUnprocessedDeliveries() throws Exception {
        var partition = writeAbortedAndCommitted("window");
        var start =
                ConsumeStart.newBuilder()
                        .setGroup("window")
                        .setMaxDeliveries(2)
                        .setSubscription(Subscription.newBuilder().addTopics(partition.topic()));
        var stream = new TestConsumeStream(cluster.channel(1), start.build());
        assertThat(((ConsumeResponse) stream.next()).getDeliveryId()).isOne();

        begin(first, partition, "aborted");
        first.abortTransaction();
        begin(first, partition, "next");
        first.commitTransaction();

        assertThat(((ConsumeResponse) stream.next()).getRecords(0).getOffset()).isEqualTo(8);
        assertThat(committedOffset("window")).isEqualTo(-1);
        stream.end();
    }

    @Test
    void consumeStreamDeliversAbortedRecordsOnRequest() throws Exception {
        var partition = writeAbortedAndCommitted("everything");
        var start =
                ConsumeStart.newBuilder()
                        .setGroup("all")
                        .setIsolationLevel(
                                dev.weir.api.v1.IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED)
                        .setSubscription(Subscription.newBuilder().addTopics(partition.topic()));

        var stream = new TestConsumeStream(cluster.channel(3), start.build());

        assertThat(stream.values(2)).containsExactlyInAnyOrder("aborted", "kept");
        stream.end();
    }

    /// A long run of aborted records stops a consumer with an error about a record that is too
    /// large (confluentinc/librdkafka 2993).
    @Test
    void readersPassAbortedTransactionOfSeveralSegmentsEvenIfTheLeaderIsCorrupt() throws Exception {
        var partition = createTopic("large");
        first.beginTransaction();
        for (int i = 0; i < 300; i++) {
            var _ = first.send(new ProducerRecord<>(partition.topic(), "x".repeat(10_000)));
        }
        first.flush();
        first.abortTransaction();
        begin(first, partition, "kept");
        first.commitTransaction();
        assertThat(readTo(303, ReaderConfig.DEFAULT.withMaxPushBytes(50_000), partition))
                .containsExactly("kept");

        var segment = firstSegmentOfLeader(partition);
        int original = overwrite(segment, 'y');

        assertThat(readTo(303, ReaderConfig.DEFAULT, partition)).containsExactly("kept");
        try (var kafka = kafkaConsumer("read_committed", partition)) {
            assertThat(readTo(303, kafka)).containsExactly("kept");
        }
        await(() -> byteOf(segment) == original);
        assertThat(readTo(303, UNCOMMITTED, partition)).hasSize(301);
    }

    @Test
    void tailingReadersSeeNothingOfTransactionsThatPauseAndAbort() throws Exception {
        abortWhileReading(createTopic("paused"), 2, 5);
    }

    /// Needs `kcat`, which reads with librdkafka. Reported in streamnative/kop 1283.
    @Test
    @Tag("clients")
    @Timeout(600)
    void tailingReadersSeeNothingOfThousandAbortedTransactions() throws Exception {
        var partition = createTopic("thousand");
        var kcat =
                new ProcessBuilder(
                                TestTools.find("kcat"),
                                "-C",
                                "-q",
                                "-b",
                                address(1),
                                "-t",
                                partition.topic(),
                                "-o",
                                "beginning",
                                "-c",
                                "1",
                                "-X",
                                "isolation.level=read_committed")
                        .start();
        try {
            abortWhileReading(partition, 10, 100);

            assertThat(kcat.inputReader(UTF_8).readLine()).isEqualTo("last");
        } finally {
            kcat.destroy();
        }
    }

    /// Aborts transactions 100 ms after their records, and then commits the record `last`.
    private static void abortWhileReading(TopicPartition partition, int producers, int rounds)
            throws Exception {
        long endOffset = 2L * producers * rounds + 2;
        try (var threads = Executors.newCachedThreadPool();
                var kafka = kafkaConsumer("read_committed", partition)) {
            var readers =
                    List.of(
                            threads.submit(
                                    () -> readTo(endOffset, ReaderConfig.DEFAULT, partition)),
                            threads.submit(() -> readTo(endOffset, kafka)));
            var writers =
                    IntStream.range(0, producers)
                            .mapToObj(
                                    i ->
                                            threads.submit(
                                                    () -> {
                                                        try (var producer =
                                                                producer(
                                                                        partition.topic()
                                                                                + "-"
                                                                                + i)) {
                                                            for (int round = 0;
                                                                    round < rounds;
                                                                    round++) {
                                                                begin(
                                                                        producer, partition,
                                                                        "aborted");
                                                                LockSupport.parkNanos(
                                                                        TimeUnit.MILLISECONDS
                                                                                .toNanos(100));
                                                                producer.abortTransaction();
                                                            }
                                                        }
                                                        return i;
                                                    }))
                            .toList();
            try {
                for (var writer : writers) {
                    writer.get();
                }
                begin(first, partition, "last");
                first.commitTransaction();
                for (var reader : readers) {
                    assertThat(reader.get()).containsExactly("last");
                }
            } finally {
                threads.shutdownNow();
            }
        }
    }

    /// Writes three transactions of one record, of which the second commits. They end at offset 6.
    private static TopicPartition writeAbortedAndCommitted(String topic) throws Exception {
        var partition = createTopic(topic);
        begin(first, partition, "aborted");
        first.abortTransaction();
        begin(first, partition, "kept");
        first.commitTransaction();
        begin(first, partition, "aborted");
        first.abortTransaction();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            await(() -> reader.offsetFor(partition, StartPosition.LATEST) == 6);
        }
        return partition;
    }

    private static TopicPartition createTopic(String name) {
        client.admin()
                .createTopic(new NewTopic(name, 1, 3, Map.of("segment.bytes", "1048576")), false);
        cluster.awaitMetadataSync();
        return new TopicPartition(name, 0);
    }

    private static String address(int node) {
        return "127.0.0.1:" + cluster.node(node).port();
    }

    private static KafkaProducer<String, String> producer(String transactionalId) {
        var producer =
                new KafkaProducer<>(
                        Map.of(
                                "bootstrap.servers",
                                address(1),
                                "transactional.id",
                                transactionalId,
                                "linger.ms",
                                0),
                        new StringSerializer(),
                        new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    /// Begins a transaction, and waits until its first record is replicated.
    private static void begin(
            KafkaProducer<String, String> producer, TopicPartition partition, String value)
            throws Exception {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(partition.topic(), 0, TIME_MS, null, value)).get();
    }

    private static KafkaConsumer<String, String> kafkaConsumer(
            String isolationLevel, TopicPartition partition) {
        var consumer =
                new KafkaConsumer<>(
                        Map.of(
                                "bootstrap.servers",
                                address(1),
                                "isolation.level",
                                isolationLevel,
                                "auto.offset.reset",
                                "earliest",
                                "fetch.max.wait.ms",
                                50),
                        new StringDeserializer(),
                        new StringDeserializer());
        consumer.assign(List.of(new org.apache.kafka.common.TopicPartition(partition.topic(), 0)));
        return consumer;
    }

    private static List<String> readTo(
            long endOffset, ReaderConfig config, TopicPartition partition) {
        try (var reader = client.reader(config)) {
            reader.assign(partition, StartPosition.EARLIEST);
            return readTo(endOffset, reader, partition);
        }
    }

    private static List<String> readTo(long endOffset, Reader reader, TopicPartition partition) {
        var values = new ArrayList<String>();
        while (reader.position(partition).orElse(0) < endOffset) {
            assertThat(Thread.currentThread().isInterrupted()).isFalse();
            reader.poll(POLL)
                    .forEach(each -> values.add(UTF_8.decode(each.record().value()).toString()));
        }
        return values;
    }

    private static List<String> readTo(long endOffset, KafkaConsumer<String, String> consumer) {
        var values = new ArrayList<String>();
        while (consumer.position(consumer.assignment().iterator().next()) < endOffset) {
            consumer.poll(POLL).forEach(each -> values.add(each.value()));
        }
        return values;
    }

    private static long committedOffset(String group) {
        return AdminResults.committedOffset(client.admin().describeGroup(group).getPartitions(0))
                .orElse(-1);
    }

    private static Path firstSegmentOfLeader(TopicPartition partition) {
        var topic = client.admin().describeTopic(partition.topic()).getTopic();
        var id =
                AdminResults.hex(topic.getId())
                        .replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5");
        return directory
                .resolve("node-" + AdminResults.leader(topic.getPartitions(0)).orElseThrow())
                .resolve(id + "-0")
                .resolve("00000000000000000000.log");
    }

    /// Replaces a byte of the first record's value, and returns the previous one.
    private static int overwrite(Path segment, int value) throws IOException {
        int previous = byteOf(segment);
        try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(CORRUPT_POSITION);
            file.write(value);
        }
        return previous;
    }

    private static int byteOf(Path segment) {
        try {
            return Files.readAllBytes(segment)[CORRUPT_POSITION];
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void await(BooleanSupplier condition) {
        Await.await().atMost(Duration.ofMinutes(2)).until(condition::getAsBoolean);
    }
}
