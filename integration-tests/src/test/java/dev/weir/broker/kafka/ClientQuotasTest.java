// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.address.HostPort;
import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.TestCluster;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.broker.service.resend.RecordResender;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.Latency;
import dev.weir.testkit.TcpProxy;

import io.grpc.stub.StreamObserver;
import io.netty.channel.epoll.Epoll;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterClientQuotasOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Tests client quotas with real Kafka and gRPC clients. Node 1 leads all partitions. Node 2
/// forwards the requests of both kinds of clients to node 1.
@Tag("services")
@Timeout(60)
class ClientQuotasTest {

    private static final String PRODUCE = "producer_byte_rate";
    private static final String FETCH = "consumer_byte_rate";
    private static final ClientQuotaEntity ANONYMOUS =
            new ClientQuotaEntity(Map.of("user", "anonymous"));
    private static final int RATE = 200_000;
    private static final int RECORD_BYTES = 10_000;

    /// One second of burst, and one second at the rate.
    private static final int RECORDS = 2 * RATE / RECORD_BYTES;

    private static final String FILLED = "filled";

    /// Exceeds the timeout of a test, so a shutdown that waits for a client fails the test.
    private static final String LONG_DRAIN_MS = "120000";

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static TcpProxy gateway;
    private static Admin admin;
    private static int topics;

    @BeforeAll
    static void start() throws Exception {
        var address = "127.0.0.1:" + FreePorts.next();
        cluster =
                TestCluster.builder(directory)
                        .nodes(3)
                        .settings(
                                id ->
                                        switch (id) {
                                            case 2 -> Map.of("kafka.advertised.address", address);
                                            case 3 -> Map.of("shutdown.drain.ms", LONG_DRAIN_MS);
                                            default -> Map.of();
                                        })
                        .start();
        gateway = TcpProxy.between(HostPort.parse(address).port(), cluster.node(2).port());
        admin = Admin.create(Map.of("bootstrap.servers", address(1)));
        createTopic(FILLED);
        for (int i = 0; i < 2 * RECORDS; i++) {
            var _ = api(1).append(TestApiClient.topic(FILLED), batch(RECORD_BYTES));
        }
    }

    @AfterAll
    static void stop() throws Exception {
        admin.close();
        gateway.close();
        // Node 3 would wait long for a leadership transfer if the other nodes stopped too.
        cluster.stop(3);
        cluster.close();
    }

    @AfterEach
    void removeQuotas() throws Exception {
        for (var entity : describe(ClientQuotaFilter.all())) {
            set(entity, PRODUCE, null);
            set(entity, FETCH, null);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void kafkaProducerAchievesItsRate(int node) throws Throwable {
        var topic = newTopic();
        set(new ClientQuotaEntity(Map.of("client-id", "app")), PRODUCE, RATE);
        var config = Map.<String, Object>of("bootstrap.servers", address(node), "client.id", "app");
        try (var producer =
                new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            var record =
                    new org.apache.kafka.clients.producer.ProducerRecord<byte[], byte[]>(
                            topic, new byte[RECORD_BYTES]);
            producer.send(record).get();

            assertRate(node, PRODUCE, () -> awaitAll(() -> producer.send(record)));
        }
    }

    /// A consumer whose quota is far below its fetch size only ever gets empty responses
    /// (apache/kafka 8290).
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void kafkaConsumerAchievesRateFarBelowItsFetchSize(int node) throws Throwable {
        set(ANONYMOUS, FETCH, RATE);
        try (var consumer = kafkaConsumer(node)) {
            // A response is charged after it is sent, so the rate shows from the third one on.
            assertRate(node, FETCH, () -> poll(consumer, RECORDS + 1));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void throttledKafkaFetchGetsEmptyResponseAndResumesWhenQuotaIsRemoved(int node)
            throws Exception {
        set(ANONYMOUS, FETCH, 1);
        try (var raw = new RawKafkaClient(cluster.node(node).port());
                var consumer = kafkaConsumer(node)) {
            assertThat(poll(consumer, 1)).isOne();

            var response =
                    raw.call(
                            KafkaApi.FETCH,
                            4,
                            RecordRequestFactory.fetch(FILLED, 0, 0),
                            new FetchResponseData());
            assertThat(response.responses()).isEmpty();
            assertThat(response.throttleTimeMs()).isEqualTo(1_000);
            assertThat(consumer.poll(Duration.ofMillis(100))).isEmpty();

            set(ANONYMOUS, FETCH, null);
            assertThat(poll(consumer, 2 * RECORDS - 1)).isEqualTo(2 * RECORDS - 1);
        }
    }

    @Test
    void kafkaProducerThatIgnoresThrottleTimeIsPausedUntilQuotaIsRemoved() throws Exception {
        var topic = newTopic();
        set(ANONYMOUS, PRODUCE, 1);
        var request = RecordRequestFactory.produce(1, topic, 0, batch(RECORD_BYTES));
        try (var raw = new RawKafkaClient(cluster.node(1).port())) {
            assertThat(
                            raw.call(KafkaApi.PRODUCE, 3, request, new ProduceResponseData())
                                    .throttleTimeMs())
                    .isEqualTo(10_000);

            var second =
                    CompletableFuture.supplyAsync(
                            () ->
                                    raw.call(
                                            KafkaApi.PRODUCE,
                                            3,
                                            request,
                                            new ProduceResponseData()));
            assertThatThrownBy(() -> second.get(300, TimeUnit.MILLISECONDS))
                    .isInstanceOf(TimeoutException.class);
            assertThat(metric(1, "weir_produce_budget_used_bytes")).isZero();

            set(ANONYMOUS, PRODUCE, null);
            assertThat(second.get().throttleTimeMs()).isZero();
        }
    }

    /// A client that has paused for `throttle_time_ms` is delayed again by the broker
    /// (redpanda-data/redpanda 18218).
    @Test
    void kafkaProducerThatHasWaitedIsNotDelayedAgain() throws Exception {
        var topic = newTopic();
        set(ANONYMOUS, PRODUCE, RATE);
        try (var raw = new RawKafkaClient(cluster.node(1).port())) {
            var large = RecordRequestFactory.produce(1, topic, 0, batch(RATE * 3 / 2));
            int throttleTimeMs =
                    raw.call(KafkaApi.PRODUCE, 9, large, new ProduceResponseData())
                            .throttleTimeMs();
            assertThat(throttleTimeMs).isLessThan(510);
            // The pause that KIP-219 asks of a client.
            Thread.sleep(throttleTimeMs + 10);

            var small = RecordRequestFactory.produce(1, topic, 0, batch(1));
            assertThat(
                            raw.call(KafkaApi.PRODUCE, 9, small, new ProduceResponseData())
                                    .throttleTimeMs())
                    .isZero();
        }
    }

    @Test
    void acksZeroIsThrottledAndLosesNothingWhenClientCloses() throws Exception {
        var topic = newTopic();
        set(ANONYMOUS, PRODUCE, 1);
        try (var raw = new RawKafkaClient(cluster.node(1).port())) {
            for (int i = 0; i < 5; i++) {
                var _ =
                        raw.send(
                                KafkaApi.PRODUCE,
                                9,
                                RecordRequestFactory.produce(0, topic, 0, batch(100)));
            }
            assertThat(awaitEndOffset(topic, 1)).isOne();
            assertThat(awaitEndOffset(topic, 1)).isOne();
        }
        if (!Epoll.isAvailable()) {
            // NIO notices the close only when it reads again.
            set(ANONYMOUS, PRODUCE, null);
        }

        assertThat(awaitEndOffset(topic, 5)).isEqualTo(5);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void javaProducerAchievesItsRate(int node) throws Throwable {
        var record = ProducerRecord.of(newTopic(), null, new byte[RECORD_BYTES]);
        set(ANONYMOUS, PRODUCE, RATE);
        try (var client = client(node);
                var producer =
                        client.producer(ProducerConfig.DEFAULT.withBatchBytes(RECORD_BYTES))) {
            producer.send(record).get();

            assertRate(node, PRODUCE, () -> awaitAll(() -> producer.send(record)));
        }
    }

    /// A producer's requests expire while it is throttled, so it reconnects again and again
    /// (apache/kafka 15130).
    @Test
    void newProduceStreamWaitsWithoutTimingOutUntilQuotaIsRemoved() throws Exception {
        var topic = newTopic();
        set(ANONYMOUS, PRODUCE, 1);
        var _ = api(1).append(TestApiClient.topic(topic), batch(RECORD_BYTES));
        var config = ConnectionConfig.of(address(1)).withRequestTimeout(Duration.ofSeconds(2));
        try (var client = WeirClient.connect(config);
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            var sent = producer.send(ProducerRecord.ofUtf8(topic, "late"));

            assertThatThrownBy(() -> sent.get(3, TimeUnit.SECONDS))
                    .isInstanceOf(TimeoutException.class);
            assertThat(producer.lastFailure()).isEmpty();
            assertThat(metric(1, "weir_produce_budget_used_bytes")).isZero();

            set(ANONYMOUS, PRODUCE, null);
            assertThat(sent.get().offset()).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void javaReaderAchievesItsRate(int node) throws Throwable {
        set(ANONYMOUS, FETCH, RATE);
        try (var client = client(node);
                var reader = client.reader(ReaderConfig.DEFAULT.withMaxPushBytes(RECORD_BYTES))) {
            assertRate(
                    node,
                    FETCH,
                    () -> {
                        reader.assign(FILLED, StartPosition.EARLIEST);
                        for (int count = 0; count < RECORDS; ) {
                            count += reader.poll(Duration.ofSeconds(1)).size();
                        }
                    });
        }
    }

    @Test
    void kafkaMemberKeepsItsPartitionWhileThrottledBeyondItsSessionTimeout() throws Exception {
        set(ANONYMOUS, FETCH, 1);
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        address(2),
                        "group.id",
                        "throttled",
                        "auto.offset.reset",
                        "earliest",
                        "session.timeout.ms",
                        1_500,
                        "heartbeat.interval.ms",
                        100);
        try (var consumer =
                new KafkaConsumer<>(
                        config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(FILLED));
            poll(consumer, 1);
            var membership = consumer.groupMetadata();

            assertThat(consumer.poll(Duration.ofMillis(2_500)).count()).isZero();

            consumer.commitSync();
            assertThat(consumer.groupMetadata()).isEqualTo(membership);
        }
    }

    /// The streams of the client share a connection, on which the node reads no produce request.
    @Test
    void javaMemberJoinsAndCommitsWhileItsOtherStreamsAreThrottled() throws Exception {
        var topic = newTopic();
        set(ANONYMOUS, FETCH, 1);
        set(ANONYMOUS, PRODUCE, 1);
        var config =
                ConsumerConfig.builder("throttled-java")
                        .topics(FILLED)
                        .autoOffsetReset(StartPosition.EARLIEST)
                        .build();
        try (var client = client(2);
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            var record = ProducerRecord.ofUtf8(topic, "x".repeat(500_000));
            producer.send(record).join();
            var waiting = Stream.generate(() -> producer.send(record)).limit(8).toList();
            try (var consumer = client.consumer(config)) {
                while (consumer.poll(Duration.ofMillis(100)).isEmpty()) {
                    assertThat(waiting.getLast()).isNotDone();
                }

                consumer.commitSync();

                assertThat(consumer.assignment()).hasSize(1);
                assertThat(waiting.getLast()).isNotDone();
            } finally {
                set(ANONYMOUS, PRODUCE, null);
            }
        }
    }

    @Test
    void consumeStreamAchievesRateOfItsClientId() throws Throwable {
        set(new ClientQuotaEntity(Map.of("client-id", "app")), FETCH, RATE);
        var records = new Semaphore(0);
        var requests =
                GroupServiceGrpc.newStub(cluster.channel(2))
                        .consume(
                                new StreamObserver<>() {
                                    @Override
                                    public void onNext(ConsumeResponse delivery) {
                                        records.release(delivery.getRecordsCount());
                                    }

                                    @Override
                                    public void onError(Throwable failure) {}

                                    @Override
                                    public void onCompleted() {}
                                });
        var start =
                ConsumeStart.newBuilder()
                        .setGroup("group")
                        .setClientId("app")
                        .setMaxRecords(1)
                        .setMaxDeliveries(1_000)
                        .setSubscription(Subscription.newBuilder().addTopics(FILLED));
        var series = "weir_quota_throttle_time_seconds_total{quota=\"" + FETCH + "\"}";
        double throttledSeconds = metric(2, series);
        long startNs = System.nanoTime();

        requests.onNext(ConsumeRequest.newBuilder().setStart(start).build());
        records.acquire(RECORDS);

        requests.onCompleted();
        assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                .isGreaterThan(Duration.ofMillis(800));
        assertThat(metric(2, series) - throttledSeconds).isBetween(0.05, 1.5);
    }

    @Test
    void appendsAndReadsAreDelayed() throws Throwable {
        var topic = TestApiClient.topic(newTopic());
        set(ANONYMOUS, PRODUCE, RATE);
        set(ANONYMOUS, FETCH, RATE);

        assertRate(
                2,
                PRODUCE,
                () -> {
                    for (int i = 0; i < RECORDS / 4 + 1; i++) {
                        var _ = api(2).append(topic, batch(4 * RECORD_BYTES));
                    }
                });
        assertRate(
                2,
                FETCH,
                () -> {
                    for (int count = 0; count < RECORDS * 3 / 2; ) {
                        count += api(2).readAll(topic).getRecordsCount() * 4;
                    }
                });
    }

    @Test
    void callsThatCannotWaitFailWithQuotaExceededAndStoreNothing() throws Exception {
        var topic = newTopic();
        set(ANONYMOUS, PRODUCE, 1);
        set(ANONYMOUS, FETCH, 1);
        var ref = TestApiClient.topic(topic);
        var fetch = FetchServiceGrpc.newBlockingStub(cluster.channel(1));
        var search = SearchRequest.newBuilder().setTopic(ref).build();
        var _ = api(1).append(ref, batch(RECORD_BYTES));
        var _ = fetch.search(search);

        assertThat(
                        List.of(
                                TestApiClient.rejection(() -> api(1).append(ref, batch(1))),
                                TestApiClient.rejection(() -> api(1).readAll(ref)),
                                TestApiClient.rejection(() -> fetch.search(search))))
                .allSatisfy(
                        rejection ->
                                assertThat(rejection.reason())
                                        .isEqualTo(ErrorReason.QUOTA_EXCEEDED));
        assertThat(awaitEndOffset(topic, 1)).isOne();
    }

    @Test
    void filteredReadIsChargedForRecordsThatDoNotMatch() throws Exception {
        set(ANONYMOUS, FETCH, 1);
        var read = ReadRequest.newBuilder().setTopic(TestApiClient.topic(FILLED));
        read.getStartBuilder().setOffset(0);
        read.getRecordFilterBuilder().setWords("absent");

        assertThat(api(2).fetch().read(read.build()).getRecordsList()).isEmpty();

        assertThat(TestApiClient.rejection(() -> api(2).fetch().read(read.build())).reason())
                .isEqualTo(ErrorReason.QUOTA_EXCEEDED);
    }

    @Test
    void resendEndsItsStepEarlyInsteadOfLettingRecordsExpire() throws Exception {
        var source = new dev.weir.client.TopicPartition(FILLED, 0);
        var request =
                new RecordResender.Request(
                        source,
                        0,
                        2 * RECORDS,
                        TimeRange.ALL,
                        RecordMatcher.compile(FilterSpec.NONE),
                        newTopic());
        set(ANONYMOUS, PRODUCE, 5_000);
        try (var client = client(1);
                var resender = new RecordResender(client)) {
            var result = resender.step(request);

            assertThat(result.failure()).isEmpty();
            assertThat(result.sent()).isPositive().isLessThan(2 * RECORDS);
        }
    }

    @Test
    void throttledClientsDoNotDelayShutdown() throws Exception {
        var topic = newTopic();
        set(ANONYMOUS, PRODUCE, 1);
        set(ANONYMOUS, FETCH, 1);
        try (var client = client(3);
                var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT);
                var raw = new RawKafkaClient(cluster.node(3).port())) {
            producer.send(ProducerRecord.of(topic, null, new byte[RECORD_BYTES])).get();
            var _ = producer.send(ProducerRecord.ofUtf8(topic, "waiting"));
            var _ =
                    raw.send(
                            KafkaApi.PRODUCE,
                            9,
                            RecordRequestFactory.produce(1, topic, 0, batch(1)));
            reader.assign(FILLED, StartPosition.EARLIEST);
            assertThat(reader.poll(Duration.ofSeconds(20))).hasSize(1);
            long startNs = System.nanoTime();

            cluster.stop(3);

            Latency.reportSince("shutdown with throttled clients", startNs);
            var _ = producer.close(Duration.ZERO);
        } finally {
            cluster.start(3);
        }
    }

    @Test
    void describesQuotasByFilter() throws Exception {
        var user = entity("user", "alice");
        var defaultUser = entity("user", null);
        var both = new ClientQuotaEntity(Map.of("user", "alice", "client-id", "app"));
        for (var entity : List.of(user, defaultUser, both)) {
            set(entity, PRODUCE, RATE);
        }
        var alice = List.of(ClientQuotaFilterComponent.ofEntity("user", "alice"));

        assertThat(
                        admin.describeClientQuotas(ClientQuotaFilter.containsOnly(alice))
                                .entities()
                                .get())
                .isEqualTo(Map.of(user, Map.of(PRODUCE, (double) RATE)));
        assertThat(describe(ClientQuotaFilter.contains(alice))).containsOnly(user, both);
        assertThat(
                        describe(
                                ClientQuotaFilter.contains(
                                        List.of(
                                                ClientQuotaFilterComponent.ofDefaultEntity(
                                                        "user")))))
                .containsOnly(defaultUser);
        assertThat(
                        describe(
                                ClientQuotaFilter.containsOnly(
                                        List.of(ClientQuotaFilterComponent.ofEntityType("user")))))
                .containsOnly(user, defaultUser);
        assertThat(
                        describe(
                                ClientQuotaFilter.contains(
                                        List.of(ClientQuotaFilterComponent.ofEntityType("ip")))))
                .isEmpty();
        assertThatThrownBy(
                        () ->
                                describe(
                                        ClientQuotaFilter.contains(
                                                List.of(
                                                        ClientQuotaFilterComponent.ofEntityType(
                                                                "other")))))
                .hasCauseInstanceOf(UnsupportedVersionException.class);
    }

    @Test
    void refusesQuotasThatWouldNotBeEnforcedAndOnlyValidatesOnRequest() throws Exception {
        assertRefused(entity("ip", "10.0.0.1"), "request_percentage", 50, "request_percentage");
        assertRefused(ANONYMOUS, "connection_creation_rate", 5, "only to IP addresses");
        assertRefused(entity("ip", "example.com"), "connection_creation_rate", 5, "one IP address");
        assertRefused(ANONYMOUS, PRODUCE, 0, PRODUCE);
        var change =
                new ClientQuotaAlteration(
                        ANONYMOUS, List.of(new ClientQuotaAlteration.Op(PRODUCE, 1.0)));

        admin.alterClientQuotas(List.of(change), new AlterClientQuotasOptions().validateOnly(true))
                .all()
                .get();

        assertThat(describe(ClientQuotaFilter.all())).isEmpty();
    }

    private static void assertRefused(
            ClientQuotaEntity entity, String key, int value, String text) {
        assertThatThrownBy(() -> set(entity, key, value))
                .cause()
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining(text);
    }

    /// Checks that a transfer of two seconds' worth of bytes takes at least about one, and that
    /// only the client's node throttles it.
    private static void assertRate(int node, String quota, Executable transfer) throws Throwable {
        var series = "weir_quota_throttled_requests_total{quota=\"" + quota + "\"}";

        double other = metric(3 - node, series);
        long startNs = System.nanoTime();

        transfer.execute();

        var elapsed = Duration.ofNanos(System.nanoTime() - startNs);
        Latency.report("transfer that " + quota + " limits to one second", elapsed);
        assertThat(elapsed).isGreaterThanOrEqualTo(Duration.ofMillis(800));

        assertThat(metric(3 - node, series)).isEqualTo(other);
    }

    private static void awaitAll(Supplier<Future<?>> send) throws Exception {
        for (var sent : Stream.generate(send).limit(RECORDS).toList()) {
            sent.get();
        }
    }

    private static KafkaConsumer<byte[], byte[]> kafkaConsumer(int node) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        address(node),
                        "auto.offset.reset",
                        "earliest",
                        "fetch.max.wait.ms",
                        50);
        var consumer =
                new KafkaConsumer<>(
                        config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(List.of(new TopicPartition(FILLED, 0)));
        return consumer;
    }

    private static int poll(KafkaConsumer<?, ?> consumer, int minCount) {
        int count = 0;
        while (count < minCount) {
            count += consumer.poll(Duration.ofMillis(100)).count();
        }
        return count;
    }

    private static long awaitEndOffset(String topic, long minOffset) throws Exception {
        var partition = new TopicPartition(topic, 0);
        return await("the end offset is at least " + minOffset)
                .until(
                        () ->
                                admin.listOffsets(Map.of(partition, OffsetSpec.latest()))
                                        .partitionResult(partition)
                                        .get()
                                        .offset(),
                        offset -> offset >= minOffset);
    }

    private static double metric(int node, String series) {
        return cluster.node(node)
                .scrapeMetrics()
                .lines()
                .filter(line -> line.startsWith(series + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                .findFirst()
                .orElseThrow();
    }

    private static void set(ClientQuotaEntity entity, String key, @Nullable Integer value)
            throws Exception {
        var op = new ClientQuotaAlteration.Op(key, value == null ? null : value.doubleValue());
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(op))))
                .all()
                .get();
        cluster.awaitMetadataSync();
    }

    private static Set<ClientQuotaEntity> describe(ClientQuotaFilter filter) throws Exception {
        return admin.describeClientQuotas(filter).entities().get().keySet();
    }

    private static ClientQuotaEntity entity(String type, @Nullable String name) {
        return new ClientQuotaEntity(Collections.singletonMap(type, name));
    }

    private static String newTopic() throws Exception {
        return createTopic("topic-" + ++topics);
    }

    private static String createTopic(String name) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, Map.of(0, List.of(1))))).all().get();
        cluster.awaitMetadataSync();
        return name;
    }

    private static ByteBuffer batch(int valueBytes) {
        return TestApiClient.batch("x".repeat(valueBytes));
    }

    private static WeirClient client(int node) {
        return WeirClient.connect(
                ConnectionConfig.of(address(node)).withRouting(LeaderRouting.VIA_BOOTSTRAP));
    }

    private static TestApiClient api(int node) {
        return new TestApiClient(cluster.channel(node));
    }

    private static String address(int node) {
        return "127.0.0.1:" + cluster.node(node).port();
    }
}
