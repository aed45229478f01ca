// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Tests producing and consuming over TLS when the data exceeds a connection's write buffers. The
/// records must arrive intact, and a fetch response that the client does not read must keep
/// counting against the node's memory limit.
@Tag("services")
class TlsDataPathTest {
    private static final int RECORDS = 60;
    private static final int RECORD_BYTES = 500_000;

    @TempDir static Path directory;
    private static TlsNode node;

    @BeforeAll
    static void startNode() {
        node = new TlsNode(directory, Map.of());
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @Test
    void recordsOfAKafkaProducerReachAGrpcReader() throws Exception {
        try (var client = node.client();
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            client.admin().createTopic(NewTopic.of("from-kafka", 1), false);
            try (var producer =
                    new KafkaProducer<>(
                            kafkaConfig(), new ByteArraySerializer(), new ByteArraySerializer())) {
                for (int i = 0; i < RECORDS; i++) {
                    var _ =
                            producer.send(
                                    new org.apache.kafka.clients.producer.ProducerRecord<>(
                                            "from-kafka", value(i)));
                }
            }

            reader.assign("from-kafka", StartPosition.EARLIEST);
            var next = new AtomicInteger();
            node.await(
                    () -> {
                        reader.poll(Duration.ofSeconds(1))
                                .forEach(
                                        record ->
                                                assertIsValue(
                                                        record.record().valueBytes(),
                                                        next.getAndIncrement()));
                        return next.get() == RECORDS;
                    });
        }
    }

    @Test
    void recordsOfAGrpcProducerReachAKafkaConsumerInOneLargeResponse() throws Exception {
        produce("from-grpc");
        var config = kafkaConfig();
        config.put("max.partition.fetch.bytes", 50 << 20);
        config.put("auto.offset.reset", "earliest");
        try (var consumer =
                new KafkaConsumer<>(
                        config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(new TopicPartition("from-grpc", 0)));
            var next = new AtomicInteger();
            node.await(
                    () -> {
                        consumer.poll(Duration.ofSeconds(1))
                                .forEach(
                                        record ->
                                                assertIsValue(
                                                        record.value(), next.getAndIncrement()));
                        return next.get() == RECORDS;
                    });
        }
    }

    @Test
    void consumerThatDoesNotReadHoldsItsFetchMemoryUntilItCloses() throws Exception {
        produce("unread");
        node.await(() -> node.metric("weir_fetch_memory_used_bytes") == 0);
        try (var socket = node.admin.open(node.port())) {
            socket.getOutputStream().write(fetchRequest("unread"));
            int responseBytes = new java.io.DataInputStream(socket.getInputStream()).readInt();

            assertThat(responseBytes).isGreaterThan(RECORDS * RECORD_BYTES / 4);
            assertThat(node.metric("weir_fetch_memory_used_bytes")).isPositive();
        }
        node.await(() -> node.metric("weir_fetch_memory_used_bytes") == 0);
    }

    private static byte[] fetchRequest(String topic) {
        var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(50 << 20);
        var body =
                new FetchRequestData()
                        .setMaxBytes(50 << 20)
                        .setTopics(
                                List.of(
                                        new FetchRequestData.FetchTopic()
                                                .setTopic(topic)
                                                .setPartitions(List.of(partition))));
        var message =
                new FetchRequest(body, (short) 11)
                        .serializeWithHeader(
                                new RequestHeader(ApiKeys.FETCH, (short) 11, "test", 1));
        return ByteBuffer.allocate(4 + message.remaining())
                .putInt(message.remaining())
                .put(message)
                .array();
    }

    private static void produce(String topic) {
        try (var client = node.client();
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            client.admin().createTopic(NewTopic.of(topic, 1), false);
            IntStream.range(0, RECORDS)
                    .mapToObj(i -> producer.send(ProducerRecord.of(topic, new byte[1], value(i))))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static Map<String, Object> kafkaConfig() throws IOException {
        var config = new HashMap<String, Object>();
        config.put("bootstrap.servers", "127.0.0.1:" + node.port());
        config.put("security.protocol", "SSL");
        config.put("ssl.truststore.type", "PEM");
        config.put("ssl.truststore.certificates", node.authority.authorityPem());
        config.put("ssl.keystore.type", "PEM");
        config.put(
                "ssl.keystore.certificate.chain",
                Files.readString(node.adminDir.resolve("tls.crt")));
        config.put("ssl.keystore.key", Files.readString(node.adminDir.resolve("tls.key")));
        return config;
    }

    private static void assertIsValue(byte[] actual, int index) {
        assertThat(Arrays.mismatch(actual, value(index))).isEqualTo(-1);
    }

    private static byte[] value(int index) {
        var bytes = new byte[RECORD_BYTES];
        new java.util.SplittableRandom(index).nextBytes(bytes);
        return bytes;
    }
}
