// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.StoredRecord;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/// Tests that every read API returns the produced records with every codec, however high the
/// compression ratio.
@Timeout(120)
class CompressibleRecordsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /// The size of a value that fills a batch of the maximum size.
    private static final int LARGEST_VALUE_BYTES = ProducerConfig.MAX_BATCH_BYTES - 80;

    @SharedCluster private static TestNode node;
    private static TestApiClient stub;
    private static WeirClient client;

    @BeforeAll
    static void start() {
        stub = new TestApiClient(node.channel());
        client = WeirClient.connect("127.0.0.1:" + node.node().port());
    }

    @AfterAll
    static void stop() {
        client.close();
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void recordsRoundTripThroughEveryReadApi(Compression codec) throws Exception {
        var name = "any-" + codec.lowerCaseName();
        var texts = texts();
        stub.createTopic(name, 1);

        produce(name, codec, texts);

        assertThat(byReader(name, texts.size())).as("a reader").isEqualTo(texts);
        assertThat(byGroup(name, texts.size())).as("a group member").isEqualTo(texts);
        assertThat(byRead(name, texts.size())).as("Read").isEqualTo(texts);
        assertThat(byConsume(name, texts.size())).as("a Consume stream").isEqualTo(texts);
    }

    private static List<String> texts() {
        var random = new Random(7);
        var texts = new ArrayList<String>();
        for (int i = 0; i < 100; i++) {
            texts.add(
                    random.ints(2_000, 'a', 'z')
                            .mapToObj(Character::toString)
                            .reduce("", String::concat));
        }
        for (int i = 0; i < 3_000; i++) {
            texts.add("B".repeat(200));
        }
        texts.add("x".repeat(LARGEST_VALUE_BYTES));
        for (int i = 0; i < 3_000; i++) {
            texts.add(i + ";2026-01-31;Ansbach;" + random.nextInt(100) + ",50;EUR;;;");
        }
        for (int i = 0; i < 3_000; i++) {
            texts.add(
                    "{\"time\":\"2026-01-31T12:00:%02d.%03dZ\",\"level\":\"INFO\",\"logger\":\"health\",%s}"
                            .formatted(
                                    i / 1_000,
                                    i % 1_000,
                                    "\"message\":\"GET /healthz 200\",".repeat(10) + "\"ms\":1"));
        }
        return texts;
    }

    private static void produce(String name, Compression codec, List<String> texts) {
        var config =
                ProducerConfig.DEFAULT
                        .withCompression(codec)
                        .withBatchBytes(ProducerConfig.MAX_BATCH_BYTES)
                        .withLinger(Duration.ofMillis(50));
        try (var producer = client.producer(config)) {
            var sent =
                    texts.stream()
                            .map(text -> text.getBytes(StandardCharsets.UTF_8))
                            .map(value -> producer.send(ProducerRecord.of(name, null, value)))
                            .toList();
            sent.forEach(receipt -> receipt.join());
        }
    }

    private static List<String> byReader(String name, int count) {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition(name, 0), dev.weir.client.StartPosition.EARLIEST);
            return poll(() -> reader.poll(TIMEOUT), count);
        }
    }

    private static List<String> byGroup(String name, int count) {
        try (var consumer = client.consumer(ConsumerConfig.of("java-" + name, name))) {
            return poll(() -> consumer.poll(TIMEOUT), count);
        }
    }

    private static List<String> poll(Supplier<List<ConsumerRecord>> poll, int count) {
        var values = new ArrayList<String>();
        while (values.size() < count) {
            var records = poll.get();
            assertThat(records).isNotEmpty();
            for (var fetched : records) {
                values.add(new String(fetched.record().valueBytes(), StandardCharsets.UTF_8));
            }
        }
        return values;
    }

    private static List<String> byRead(String name, int count) {
        var values = new ArrayList<String>();
        long next = 0;
        while (values.size() < count) {
            var page =
                    stub.fetch()
                            .read(
                                    ReadRequest.newBuilder()
                                            .setTopic(topic(name))
                                            .setStart(StartPosition.newBuilder().setOffset(next))
                                            .setMaxRecords(10_000)
                                            .build());
            assertThat(page.getNextOffset()).isGreaterThan(next);
            next = page.getNextOffset();
            add(page.getRecordsList(), values);
        }
        return values;
    }

    private static List<String> byConsume(String name, int count) throws InterruptedException {
        var loop =
                new TestConsumeStream(
                        node.channel(),
                        ConsumeStart.newBuilder()
                                .setGroup("stub-" + name)
                                .setSubscription(Subscription.newBuilder().addTopics(name))
                                .setMaxRecords(10_000)
                                .build());
        var values = new ArrayList<String>();
        while (values.size() < count) {
            var delivery = (ConsumeResponse) loop.next();
            add(delivery.getRecordsList(), values);
            loop.processed(delivery);
        }
        loop.end();
        return values;
    }

    private static void add(List<StoredRecord> records, List<String> values) {
        records.forEach(each -> values.add(each.getValue().toStringUtf8()));
    }
}
