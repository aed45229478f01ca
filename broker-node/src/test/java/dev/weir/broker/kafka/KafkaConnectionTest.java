// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestNode;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.kafka.Api;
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
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/// What no client of Kafka's own makers sends, but others do, or nobody should: bytes to one node.
class KafkaConnectionTest {

    private static final String TOPIC = "raw";

    @TempDir private static Path directory;

    private static TestNode node;
    private static int port;

    private RawClient client;

    @BeforeAll
    static void start() {
        node = TestNode.start(directory, Map.of());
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
        client = new RawClient(port);
    }

    @AfterEach
    void everyByteThatWasHeldIsGivenBack() throws InterruptedException {
        client.close();
        long end = System.nanoTime() + 20_000_000_000L;
        while (!node.node().scrapeMetrics().contains("weir_produce_budget_used_bytes 0.0")) {
            assertThat(System.nanoTime()).isLessThan(end);
            Thread.onSpinWait();
        }
    }

    /// KIP-511.
    @Test
    void aClientFromTheFutureIsToldWhatThereIs() {
        var future = RawClient.frame(Api.API_VERSIONS, 4, 7, new ApiVersionsRequestData());
        ByteBuffer.wrap(future).putShort(6, (short) 99);
        client.sendBytes(future);

        var answer = client.receive();

        assertThat(answer.correlationId()).isEqualTo(7);
        var versions = answer.as(new ApiVersionsResponseData(), Api.API_VERSIONS, 0);
        assertThat(versions.errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
        assertThat(versions.apiKeys().find(Api.API_VERSIONS.key()).maxVersion())
                .isEqualTo(Api.API_VERSIONS.highest());
    }

    /// KAFKA-18659: librdkafka would not compress otherwise.
    @Test
    void produceSeemsToBeServedFromItsFirstVersionOn() {
        var versions =
                client.ask(
                        Api.API_VERSIONS,
                        0,
                        new ApiVersionsRequestData(),
                        new ApiVersionsResponseData());

        assertThat(versions.apiKeys().find(Api.PRODUCE.key()).minVersion()).isZero();

        var old = RawClient.frame(Api.PRODUCE, 3, 1, produceOf(Compression.NONE, "old"));
        ByteBuffer.wrap(old).putShort(6, (short) 2);
        client.sendBytes(old);

        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void answersLeaveInTheOrderOfTheirRequests() {
        var packet = new ByteArrayOutputStream();
        var large = "x".repeat(300_000);
        for (int i = 0; i < 100; i++) {
            // What is compressed takes longer, on another thread.
            boolean isSlow = i % 10 == 0;
            var request =
                    produceOf(
                            isSlow ? Compression.ZSTD : Compression.NONE,
                            isSlow ? large : "small " + i);
            packet.writeBytes(RawClient.frame(Api.PRODUCE, 9, i, request));
        }
        client.sendBytes(packet.toByteArray());

        long offset = -1;
        for (int i = 0; i < 100; i++) {
            var answer = client.receive();
            assertThat(answer.correlationId()).isEqualTo(i);
            var told = only(answer.as(new ProduceResponseData(), Api.PRODUCE, 9));
            assertThat(told.errorCode()).isZero();
            assertThat(told.baseOffset()).isGreaterThan(offset);
            offset = told.baseOffset();
        }
    }

    @Test
    void thousandsOfRequestsInOnePacketAreAllAnswered() {
        var packet = new ByteArrayOutputStream();
        for (int i = 0; i < 5_000; i++) {
            packet.writeBytes(
                    RawClient.frame(Api.API_VERSIONS, 0, i, new ApiVersionsRequestData()));
        }
        Thread.ofVirtual().start(() -> client.sendBytes(packet.toByteArray()));

        for (int i = 0; i < 5_000; i++) {
            assertThat(client.receive().correlationId()).isEqualTo(i);
        }
    }

    @Test
    void recordsThatWantNoAnswerGetNone() {
        client.send(
                Api.PRODUCE,
                9,
                RecordRequests.produce(0, TOPIC, 1, RecordRequests.batch(Compression.NONE, "a")));

        // The next answer is that of the next request.
        client.ask(Api.METADATA, 12, new MetadataRequestData(), new MetadataResponseData());

        client.send(
                Api.PRODUCE,
                9,
                RecordRequests.produce(0, TOPIC, 9, RecordRequests.batch(Compression.NONE, "a")));
        assertThat(client.isClosed()).isTrue();
    }

    /// KIP-110.
    @Test
    void zstdNeedsProduceVersion7ButIsFetchedWithEveryVersion() {
        var batch = RecordRequests.batch(Compression.ZSTD, "x".repeat(1_000));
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
    void nobodyWritesIntoTheNodesOwnTopics() {
        var batch = RecordRequests.batch(Compression.NONE, "mine");
        var request = RecordRequests.produce(-1, "__consumer_offsets", 0, batch);

        var told = only(client.ask(Api.PRODUCE, 9, request, new ProduceResponseData()));

        assertThat(Errors.forCode(told.errorCode()))
                .isIn(Errors.TOPIC_AUTHORIZATION_FAILED, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void rubbishInACompressedBatchIsNotStored() {
        var batch = RecordRequests.batch(Compression.LZ4, "x".repeat(1_000));
        for (int i = RecordBatchFormat.HEADER_BYTES; i < batch.limit(); i++) {
            batch.put(i, (byte) 0xee);
        }

        assertThat(produce(9, RecordRequests.sealed(batch)).errorCode())
                .isEqualTo(Errors.INVALID_RECORD.code());
    }

    @Test
    void aBatchThatTheLineDamagedIsWorthSendingAgain() {
        var batch = RecordRequests.batch(Compression.NONE, "value");
        batch.put(batch.limit() - 2, (byte) 0);

        assertThat(produce(9, batch).errorCode()).isEqualTo(Errors.CORRUPT_MESSAGE.code());
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "LZ4"})
    void aBatchWithoutItsLargestTimestampIsStoredWithIt(String codec) {
        var sent = RecordRequests.batch(Compression.valueOf(codec), "x".repeat(1_000));
        long newest = sent.getLong(RecordBatchFormat.MAX_TIMESTAMP_MS_AT);
        sent.putLong(RecordBatchFormat.MAX_TIMESTAMP_MS_AT, -1);

        var told = produce(9, RecordRequests.sealed(sent));

        assertThat(told.errorCode()).isZero();
        var stored = ((MemoryRecords) fetch(12, told.baseOffset()).records()).buffer();
        assertThat(stored.getLong(RecordBatchFormat.MAX_TIMESTAMP_MS_AT)).isEqualTo(newest);
    }

    @Test
    void aFetchEndsWhenAPartitionCanGiveNoMore() {
        long offset =
                produce(9, RecordRequests.batch(Compression.NONE, "x".repeat(60_000))).baseOffset();
        var request =
                RecordRequests.fetch(TOPIC, 0, offset).setMinBytes(900_000).setMaxWaitMs(60_000);
        request.topics().getFirst().partitions().getFirst().setPartitionMaxBytes(50_000);

        var answer = client.ask(Api.FETCH, 12, request, new FetchResponseData());

        assertThat(only(answer).records().sizeInBytes()).isGreaterThan(50_000);
    }

    @Test
    void aLengthThatNoRequestHasEndsTheConnection() {
        client.sendBytes(ByteBuffer.allocate(4).putInt((1 << 28) - 1).array());
        assertThat(client.isClosed()).isTrue();
        try (var other = new RawClient(port)) {
            other.sendBytes(ByteBuffer.allocate(4).putInt(3).array());
            assertThat(other.isClosed()).isTrue();
        }
    }

    @Test
    void aListThatClaimsToBeLongEndsTheConnection() {
        var frame = RawClient.frame(Api.METADATA, 1, 0, topics(1));
        // Before the one name: its length, and the number of names.
        ByteBuffer.wrap(frame).putInt(frame.length - 2 - 1 - 4, Integer.MAX_VALUE);
        client.sendBytes(frame);

        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void aRequestIsMadeOfBoundedlyManyParts() {
        short version = 10;
        var cache = new ObjectSerializationCache();
        var many = topics(1_000_000);
        var bytes = ByteBuffer.allocate(many.size(cache, version));
        many.write(new ByteBufferAccessor(bytes), cache, version);

        assertThatThrownBy(
                        () ->
                                new MetadataRequestData()
                                        .read(new RequestBytes(bytes.flip(), 1 << 20), version))
                .hasMessageContaining("send several");
    }

    @Test
    void aRequestMayComeByteByByte() {
        var frame = RawClient.frame(Api.METADATA, 12, 5, new MetadataRequestData());
        for (byte each : frame) {
            client.sendBytes(new byte[] {each});
        }

        assertThat(client.receive().correlationId()).isEqualTo(5);
    }

    @Test
    void whoIsGoneInTheMiddleOfARequestLeavesNothingBehind() {
        var frame = RawClient.frame(Api.PRODUCE, 9, 0, produceOf(Compression.NONE, "cut"));
        for (int length = 1; length < frame.length; length += 7) {
            try (var cut = new RawClient(port)) {
                cut.sendBytes(Arrays.copyOf(frame, length));
            }
        }
    }

    private static MetadataRequestData topics(int count) {
        return new MetadataRequestData()
                .setTopics(Collections.nCopies(count, new MetadataRequestTopic().setName("a")));
    }

    private static ProduceRequestData produceOf(Compression codec, String value) {
        return RecordRequests.produce(-1, TOPIC, 0, RecordRequests.batch(codec, value));
    }

    private PartitionProduceResponse produce(int version, ByteBuffer batch) {
        var request = RecordRequests.produce(-1, TOPIC, 0, batch);
        return only(client.ask(Api.PRODUCE, version, request, new ProduceResponseData()));
    }

    private PartitionData fetch(int version, long offset) {
        var request = RecordRequests.fetch(TOPIC, 0, offset);
        return only(client.ask(Api.FETCH, version, request, new FetchResponseData()));
    }

    private static PartitionProduceResponse only(ProduceResponseData answer) {
        var topics = List.copyOf(answer.responses());
        return topics.getFirst().partitionResponses().getFirst();
    }

    private static PartitionData only(FetchResponseData answer) {
        return answer.responses().getFirst().partitions().getFirst();
    }
}
