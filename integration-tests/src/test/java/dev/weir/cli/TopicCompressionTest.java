// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;
import dev.weir.testkit.FileTrees;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/// Tests that a topic's `compression.type` determines how batches are stored, for both protocols.
class TopicCompressionTest {

    private static final String LINE = "GET /api/items/7 200 ExampleBrowser/120.0";

    @SharedCluster private static TestCluster cluster;

    /// https://github.com/redpanda-data/redpanda/issues/866
    @ParameterizedTest
    @CsvSource({
        "none, zstd, ZSTD",
        "zstd, gzip, GZIP",
        "gzip, lz4, LZ4",
        "lz4, snappy, SNAPPY",
        "snappy, uncompressed, NONE",
        "lz4, producer, LZ4"
    })
    void kafkaClientsReadTheirRecordsInOrderFromTheTopicsCodec(
            String sent, String type, Compression stored) throws Exception {
        var topic = create("kafka-" + type, Map.of("compression.type", type));
        var values = IntStream.range(0, 1_000).mapToObj(i -> LINE + i).toList();

        try (var producer = producer(Map.of("compression.type", sent, "batch.size", 2_000))) {
            var results = values.stream().map(value -> send(producer, topic, value)).toList();
            for (var result : results) {
                result.get();
            }
        }

        assertThat(storedCodecs(topic)).containsOnly(stored);
        assertThat(consume(topic, values.size())).isEqualTo(values);
    }

    @Test
    @Tag("long")
    void convertedBatchesStayInTheirTransaction() throws Exception {
        var topic = create("transactions", Map.of("compression.type", "zstd"));

        try (var producer = producer(Map.of("transactional.id", topic))) {
            producer.initTransactions();
            producer.beginTransaction();
            send(producer, topic, "aborted").get();
            producer.abortTransaction();
            producer.beginTransaction();
            send(producer, topic, "committed").get();
            producer.commitTransaction();
        }

        assertThat(consume(topic, 1)).containsExactly("committed");
        assertThat(storedCodecs(topic)).containsOnly(Compression.ZSTD);
    }

    @Test
    void grpcRetryThroughAnyNodeIsRecognizedAsADuplicate() throws IOException {
        var name = create("duplicates", Map.of("compression.type", "zstd"));
        var topic = TestApiClient.topic(name);
        api(1).append(topic, TestApiClient.sequenced(7, 0, 0, "a", "b"));

        for (int node = 1; node <= 3; node++) {
            var retry = TestApiClient.sequenced(7, 0, 0, "a", "b");
            assertThat(api(node).append(topic, retry).getDuplicate()).isTrue();
            api(node).append(topic, TestApiClient.batch("c"));
        }

        assertThat(api(1).readAll(topic).getRecordsList()).hasSize(5);
        assertThat(storedCodecs(name)).containsOnly(Compression.ZSTD);
    }

    /// https://github.com/redpanda-data/redpanda/pull/31362
    @Test
    void batchThatOutgrowsTheLimitIsRejectedUnlessItIsARestoredCopy() throws IOException {
        var configs = Map.of("compression.type", "uncompressed", "max.message.bytes", "10000");
        var name = create("outgrown", configs);
        var topic = TestApiClient.topic(name);
        var batch = zstdBatch(20_000);

        var rejection = TestApiClient.rejection(() -> api(1).append(topic, batch));
        var copy =
                AppendRequest.newBuilder()
                        .setTopic(topic)
                        .setPartition(0)
                        .setKeepOffsets(true)
                        .setRecordBatch(ByteString.copyFrom(batch));
        var _ = api(1).produce().append(copy.build());

        assertThat(rejection.reason()).isEqualTo(ErrorReason.MESSAGE_TOO_LARGE);
        assertThat(rejection.status().getMessage()).contains("compression.type", "10000");
        assertThat(storedCodecs(name)).containsOnly(Compression.ZSTD);
    }

    @Test
    void deadLetterTopicKeepsTheCodecOfABatchThatWouldOutgrowTheLimit() throws IOException {
        var configs =
                Map.of(
                        "compression.type", "uncompressed",
                        "max.message.bytes", "10000",
                        "errors.deadletterqueue.group.enable", "true");
        var name = create("dead", configs);

        api(1).append(TestApiClient.topic(name), zstdBatch(20_000));

        assertThat(storedCodecs(name)).containsOnly(Compression.ZSTD);
    }

    @Test
    void corruptBatchIsRejectedAsWithoutConversion() {
        var topic = TestApiClient.topic(create("corrupt", Map.of("compression.type", "lz4")));
        var batch = TestApiClient.batch("value");
        batch.put(batch.limit() - 3, (byte) '#');

        assertThat(TestApiClient.rejection(() -> api(1).append(topic, batch)).reason())
                .isEqualTo(ErrorReason.CORRUPT_BATCH);
    }

    @Test
    void memoryOfConvertedBatchesIsReleased(@TempDir Path directory) {
        try (var node = TestCluster.singleNode(directory)) {
            var create = "topic create plain --config compression.type=uncompressed --bootstrap ";
            CliRunResult.of(create + node.address()).succeeded();

            new TestApiClient(node.channel())
                    .append(TestApiClient.topic("plain"), zstdBatch(500_000));

            await().untilAsserted(
                            () ->
                                    assertThat(node.node().scrapeMetrics().lines())
                                            .filteredOn(
                                                    line ->
                                                            line.startsWith(
                                                                    "weir_produce_budget_used_bytes"))
                                            .isNotEmpty()
                                            .allMatch(line -> line.matches(".* 0(\\.0)?")));
        }
    }

    private static ByteBuffer zstdBatch(int valueBytes) {
        var builder = new RecordBatchBuilder(Compression.ZSTD, 1 << 20);
        assertThat(
                        builder.tryAppend(
                                System.currentTimeMillis(), null, new byte[valueBytes], List.of()))
                .isTrue();
        return builder.build();
    }

    private static String create(String suffix, Map<String, String> configs) {
        var topic = "topic-compression-" + suffix;
        cluster.createTopic(topic, 1, configs);
        cluster.awaitMetadataSync();
        return topic;
    }

    private static TestApiClient api(int node) {
        return new TestApiClient(cluster.channel(node));
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
        var config = new HashMap<>(settings);
        config.put("bootstrap.servers", cluster.bootstrap());
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static Future<RecordMetadata> send(
            KafkaProducer<String, String> producer, String topic, String value) {
        return producer.send(new ProducerRecord<>(topic, value));
    }

    private static List<String> consume(String topic, int count) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        cluster.bootstrap(),
                        "isolation.level",
                        "read_committed",
                        "auto.offset.reset",
                        "earliest",
                        "fetch.max.wait.ms",
                        10);
        var values = new ArrayList<String>();
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            await().until(
                            () -> {
                                consumer.poll(Duration.ofMillis(100))
                                        .forEach(record -> values.add(record.value()));
                                return values.size() >= count;
                            });
        }
        return values;
    }

    /// Returns the codecs of the data batches in node 1's segment files.
    private static List<Compression> storedCodecs(String topic) throws IOException {
        UUID topicId;
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            var id = client.admin().describeTopic(topic).getTopic().getId().asReadOnlyByteBuffer();
            topicId = new UUID(id.getLong(), id.getLong());
        }
        var codecs = new ArrayList<Compression>();
        for (var file : FileTrees.files(cluster.config(1).dataDir().resolve(topicId + "-0"))) {
            if (!file.toString().endsWith(".log")) {
                continue;
            }
            var bytes = ByteBuffer.wrap(Files.readAllBytes(file));
            int at = 0;
            // A segment may end in preallocated zeros.
            while (at + RecordBatchFormat.HEADER_BYTES <= bytes.limit()
                    && RecordBatch.peek(bytes, at).batchLength() > 0) {
                var batch = RecordBatch.at(bytes, at);
                if (!batch.isControl()) {
                    codecs.add(batch.compression());
                }
                at += batch.sizeBytes();
            }
        }
        return codecs;
    }
}
