// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchFormat;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/// Sends raw Kafka protocol bytes to one node. This covers malformed requests, and valid ones that
/// only clients other than Apache Kafka's send.
class KafkaConnectionTest {

    private static final String TOPIC = "raw";

    @TempDir private static Path directory;

    private static TestNode node;
    private static int port;

    private RawKafkaClient client;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory);
        port = node.node().port();
        try (var client = WeirClient.connect("127.0.0.1:" + port)) {
            client.admin().createTopic(new NewTopic(TOPIC, 2, 1, Map.of()), false);
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void connect() {
        client = new RawKafkaClient(port);
    }

    @AfterEach
    void assertAllMemoryIsReleased() throws InterruptedException {
        client.close();
        await("all memory is released")
                .atMost(Duration.ofSeconds(20))
                .until(
                        () ->
                                node.node()
                                        .scrapeMetrics()
                                        .contains("weir_produce_budget_used_bytes 0.0"));
    }

    /// See KIP-511.
    @Test
    void unsupportedApiVersionsRequestReturnsSupportedVersions() {
        var future =
                RawKafkaClient.frame(KafkaApi.API_VERSIONS, 4, 7, new ApiVersionsRequestData());
        ByteBuffer.wrap(future).putShort(6, (short) 99);
        client.sendBytes(future);

        var response = client.receive();

        assertThat(response.correlationId()).isEqualTo(7);
        var versions = response.as(new ApiVersionsResponseData(), KafkaApi.API_VERSIONS, 0);
        assertThat(versions.errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
        assertThat(versions.apiKeys().find(KafkaApi.API_VERSIONS.key()).maxVersion())
                .isEqualTo(KafkaApi.API_VERSIONS.maxVersion());
    }

    /// librdkafka disables compression unless version 0 is advertised (KAFKA-18659).
    @Test
    void advertisesProduceFromVersion0ButClosesOnOldVersions() {
        var versions =
                client.call(
                        KafkaApi.API_VERSIONS,
                        0,
                        new ApiVersionsRequestData(),
                        new ApiVersionsResponseData());

        assertThat(versions.apiKeys().find(KafkaApi.PRODUCE.key()).minVersion()).isZero();

        var old = RawKafkaClient.frame(KafkaApi.PRODUCE, 3, 1, produceOf(Compression.NONE, "old"));
        ByteBuffer.wrap(old).putShort(6, (short) 2);
        client.sendBytes(old);

        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void responsesAreSentInRequestOrder() {
        var packet = new ByteArrayOutputStream();
        var large = "x".repeat(300_000);
        for (int i = 0; i < 100; i++) {
            // Compressed batches take longer and are processed on another thread.
            boolean isSlow = i % 10 == 0;
            var request =
                    produceOf(
                            isSlow ? Compression.ZSTD : Compression.NONE,
                            isSlow ? large : "small " + i);
            packet.writeBytes(RawKafkaClient.frame(KafkaApi.PRODUCE, 9, i, request));
        }
        client.sendBytes(packet.toByteArray());

        long offset = -1;
        for (int i = 0; i < 100; i++) {
            var response = client.receive();
            assertThat(response.correlationId()).isEqualTo(i);
            var result = only(response.as(new ProduceResponseData(), KafkaApi.PRODUCE, 9));
            assertThat(result.errorCode()).isZero();
            assertThat(result.baseOffset()).isGreaterThan(offset);
            offset = result.baseOffset();
        }
    }

    @Test
    void respondsToThousandsOfPipelinedRequests() {
        var packet = new ByteArrayOutputStream();
        for (int i = 0; i < 5_000; i++) {
            packet.writeBytes(
                    RawKafkaClient.frame(
                            KafkaApi.API_VERSIONS, 0, i, new ApiVersionsRequestData()));
        }
        Thread.ofVirtual().start(() -> client.sendBytes(packet.toByteArray()));

        for (int i = 0; i < 5_000; i++) {
            assertThat(client.receive().correlationId()).isEqualTo(i);
        }
    }

    @Test
    void acksZeroGetsNoResponseAndClosesOnError() {
        client.send(
                KafkaApi.PRODUCE,
                9,
                RecordRequestFactory.produce(
                        0, TOPIC, 1, RecordRequestFactory.batch(Compression.NONE, "a")));

        // The next response must belong to this request, not to the produce request.
        client.call(KafkaApi.METADATA, 12, new MetadataRequestData(), new MetadataResponseData());

        client.send(
                KafkaApi.PRODUCE,
                9,
                RecordRequestFactory.produce(
                        0, TOPIC, 9, RecordRequestFactory.batch(Compression.NONE, "a")));
        assertThat(client.isClosed()).isTrue();
    }

    /// See KIP-110.
    @Test
    void zstdNeedsProduceVersion7ButIsFetchedWithEveryVersion() {
        var batch = RecordRequestFactory.batch(Compression.ZSTD, "x".repeat(1_000));
        assertThat(produce(6, batch).errorCode())
                .isEqualTo(Errors.UNSUPPORTED_COMPRESSION_TYPE.code());

        long offset = produce(7, batch).baseOffset();

        for (int version : List.of(4, 9, 10)) {
            var fetched = fetch(version, offset);
            assertThat(fetched.errorCode()).isZero();
            assertThat(fetched.records().sizeInBytes()).isEqualTo(batch.limit());
        }
    }

    @Test
    void rejectsProduceToInternalTopic() {
        var batch = RecordRequestFactory.batch(Compression.NONE, "mine");
        var request = RecordRequestFactory.produce(-1, "__consumer_offsets", 0, batch);

        var result = only(client.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData()));

        assertThat(Errors.forCode(result.errorCode()))
                .isIn(Errors.TOPIC_AUTHORIZATION_FAILED, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void rejectsCompressedBatchWithGarbagePayload() {
        var batch = RecordRequestFactory.batch(Compression.LZ4, "x".repeat(1_000));
        for (int i = RecordBatchFormat.HEADER_BYTES; i < batch.limit(); i++) {
            batch.put(i, (byte) 0xee);
        }

        assertThat(produce(9, RecordRequestFactory.withValidCrc(batch)).errorCode())
                .isEqualTo(Errors.INVALID_RECORD.code());
    }

    @Test
    void crcMismatchReturnsRetriableCorruptMessage() {
        var batch = RecordRequestFactory.batch(Compression.NONE, "value");
        batch.put(batch.limit() - 2, (byte) 0);

        assertThat(produce(9, batch).errorCode()).isEqualTo(Errors.CORRUPT_MESSAGE.code());
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "LZ4"})
    void fillsInMissingMaxTimestamp(String codec) {
        var sent = RecordRequestFactory.batch(Compression.valueOf(codec), "x".repeat(1_000));
        long newest = sent.getLong(RecordBatchFormat.MAX_TIMESTAMP_POSITION);
        sent.putLong(RecordBatchFormat.MAX_TIMESTAMP_POSITION, -1);

        var result = produce(9, RecordRequestFactory.withValidCrc(sent));

        assertThat(result.errorCode()).isZero();
        var stored = ((MemoryRecords) fetch(12, result.baseOffset()).records()).buffer();
        assertThat(stored.getLong(RecordBatchFormat.MAX_TIMESTAMP_POSITION)).isEqualTo(newest);
    }

    @Test
    void fetchReturnsEarlyWhenPartitionLimitIsReached() {
        long offset =
                produce(9, RecordRequestFactory.batch(Compression.NONE, "x".repeat(60_000)))
                        .baseOffset();
        var request =
                RecordRequestFactory.fetch(TOPIC, 0, offset)
                        .setMinBytes(900_000)
                        .setMaxWaitMs(60_000);
        request.topics().getFirst().partitions().getFirst().setPartitionMaxBytes(50_000);

        var response = client.call(KafkaApi.FETCH, 12, request, new FetchResponseData());

        assertThat(only(response).records().sizeInBytes()).isGreaterThan(50_000);
    }

    @Test
    void invalidFrameLengthClosesConnection() {
        client.sendBytes(ByteBuffer.allocate(4).putInt((1 << 28) - 1).array());
        assertThat(client.isClosed()).isTrue();
        try (var other = new RawKafkaClient(port)) {
            other.sendBytes(ByteBuffer.allocate(4).putInt(3).array());
            assertThat(other.isClosed()).isTrue();
        }
    }

    @Test
    void oversizedArrayLengthClosesConnection() {
        var frame = RawKafkaClient.frame(KafkaApi.METADATA, 1, 0, topics(1));
        // Overwrite the array length (4 bytes), which precedes the only name's length (2 bytes) and
        // the name (1 byte).
        ByteBuffer.wrap(frame).putInt(frame.length - 2 - 1 - 4, Integer.MAX_VALUE);
        client.sendBytes(frame);

        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void countsTheElementsOfAListOfBytes() {
        short version = 1;
        var bytes = ByteBuffer.allocate(2_000);
        var cache = new ObjectSerializationCache();
        var batch =
                new AcknowledgementBatch()
                        .setAcknowledgeTypes(Collections.nCopies(1_000, (byte) 1));
        batch.write(new ByteBufferAccessor(bytes), cache, version);

        assertThatThrownBy(() -> batch.read(new BoundedRequestReader(bytes.flip(), 500), version))
                .hasMessageContaining("split it into several");
    }

    @Test
    void rejectsRequestWithTooManyElements() {
        short version = 10;
        var cache = new ObjectSerializationCache();
        var many = topics(1_000_000);
        var bytes = ByteBuffer.allocate(many.size(cache, version));
        many.write(new ByteBufferAccessor(bytes), cache, version);

        assertThatThrownBy(
                        () ->
                                new MetadataRequestData()
                                        .read(
                                                new BoundedRequestReader(bytes.flip(), 1 << 20),
                                                version))
                .hasMessageContaining("split it into several");
    }

    @Test
    void acceptsRequestSentByteByByte() {
        var frame = RawKafkaClient.frame(KafkaApi.METADATA, 12, 5, new MetadataRequestData());
        for (byte each : frame) {
            client.sendBytes(new byte[] {each});
        }

        assertThat(client.receive().correlationId()).isEqualTo(5);
    }

    @Test
    void disconnectDuringRequestLeaksNoMemory() {
        var frame =
                RawKafkaClient.frame(KafkaApi.PRODUCE, 9, 0, produceOf(Compression.NONE, "cut"));
        for (int length = 1; length < frame.length; length += 7) {
            try (var truncated = new RawKafkaClient(port)) {
                truncated.sendBytes(Arrays.copyOf(frame, length));
            }
        }
    }

    private static MetadataRequestData topics(int count) {
        return new MetadataRequestData()
                .setTopics(Collections.nCopies(count, new MetadataRequestTopic().setName("a")));
    }

    private static ProduceRequestData produceOf(Compression codec, String value) {
        return RecordRequestFactory.produce(-1, TOPIC, 0, RecordRequestFactory.batch(codec, value));
    }

    private PartitionProduceResponse produce(int version, ByteBuffer batch) {
        var request = RecordRequestFactory.produce(-1, TOPIC, 0, batch);
        return only(client.call(KafkaApi.PRODUCE, version, request, new ProduceResponseData()));
    }

    private PartitionData fetch(int version, long offset) {
        var request = RecordRequestFactory.fetch(TOPIC, 0, offset);
        return only(client.call(KafkaApi.FETCH, version, request, new FetchResponseData()));
    }

    private static PartitionProduceResponse only(ProduceResponseData response) {
        var topics = List.copyOf(response.responses());
        return topics.getFirst().partitionResponses().getFirst();
    }

    private static PartitionData only(FetchResponseData response) {
        return response.responses().getFirst().partitions().getFirst();
    }
}
