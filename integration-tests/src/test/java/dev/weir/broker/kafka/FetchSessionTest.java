// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests incremental fetch sessions (KIP-227) with a raw Kafka client that reads two partitions.
class FetchSessionTest {

    private static final int VERSION = 12;

    @TempDir private static Path directory;

    private static TestNode node;

    private RawKafkaClient reader;
    private RawKafkaClient writer;
    private String topic;
    private int session;
    private int epoch;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void open(TestInfo test) {
        topic = test.getTestMethod().orElseThrow().getName();
        try (var client = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            client.admin().createTopic(new NewTopic(topic, 2, 1, Map.of()), false);
        }
        reader = new RawKafkaClient(node.node().port());
        writer = new RawKafkaClient(node.node().port());
        write(0, "first");
        var first = send(request(0).setTopics(from(0, 0)));

        assertThat(first.sessionId()).isPositive();
        assertThat(partitions(first)).extracting(PartitionData::partitionIndex).contains(0, 1);
        session = first.sessionId();
        epoch = 1;
    }

    @AfterEach
    void close() {
        reader.close();
        writer.close();
    }

    @Test
    void incrementalResponseHasOnlyChangedPartitions() {
        assertThat(partitions(next(List.of(at(0, 1)), 0))).isEmpty();

        write(1, "second");

        var updated = partitions(next(List.of(), 10_000));
        assertThat(updated).hasSize(1);
        assertThat(updated.getFirst().partitionIndex()).isEqualTo(1);
        assertThat(updated.getFirst().records().sizeInBytes()).isPositive();
        assertThat(updated.getFirst().highWatermark()).isEqualTo(1);
    }

    @Test
    void waitingFetchReturnsOnFirstNewRecord() {
        assertThat(partitions(next(List.of(at(0, 1)), 0))).isEmpty();
        reader.send(
                KafkaApi.FETCH,
                VERSION,
                request(epoch++).setSessionId(session).setMaxWaitMs(60_000));

        write(0, "late");

        var response = reader.receive().as(new FetchResponseData(), KafkaApi.FETCH, VERSION);
        assertThat(partitions(response)).hasSize(1);
    }

    @Test
    void waitingPartitionIsAuthorizedAgainBeforeItsRecordsAreSent() {
        assertThat(partitions(next(List.of(at(0, 1)), 0))).isEmpty();
        node.denyReads(topic);
        reader.send(KafkaApi.FETCH, VERSION, request(epoch++).setSessionId(session));

        write(0, "secret");

        var response = reader.receive().as(new FetchResponseData(), KafkaApi.FETCH, VERSION);
        assertThat(partitions(response))
                .singleElement()
                .satisfies(
                        partition -> {
                            assertThat(partition.errorCode())
                                    .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
                            assertThat(partition.highWatermark()).isEqualTo(-1);
                            assertThat(partition.records().sizeInBytes()).isZero();
                        });
    }

    @Test
    void resendsRecordsIfFetchOffsetDoesNotAdvance() {
        for (int i = 0; i < 3; i++) {
            var again = partitions(next(List.of(), 10_000));

            assertThat(again).hasSize(1);
            assertThat(again.getFirst().records().sizeInBytes()).isPositive();
        }
    }

    @Test
    void omitsForgottenPartition() {
        var forget = request(epoch++).setSessionId(session);
        forget.setForgottenTopicsData(
                List.of(new ForgottenTopic().setTopic(topic).setPartitions(List.of(0))));

        assertThat(partitions(send(forget.setMaxWaitMs(0)))).isEmpty();
    }

    @Test
    void repeatsPartitionErrorUntilResolved() {
        for (int i = 0; i < 2; i++) {
            var beyond = partitions(next(i == 0 ? List.of(at(1, 99)) : List.of(), 10_000));
            assertThat(beyond)
                    .anySatisfy(
                            partitionData ->
                                    assertThat(partitionData.errorCode())
                                            .isEqualTo(Errors.OFFSET_OUT_OF_RANGE.code()));
        }
        assertThat(partitions(next(List.of(at(0, 1), at(1, 0)), 0)))
                .allSatisfy(partitionData -> assertThat(partitionData.errorCode()).isZero());
    }

    @Test
    void busyPartitionDoesNotStarveOthers() {
        write(0, "x".repeat(5_000));
        write(1, "other");
        // Partition 1 may report its new records slightly later. It must then be served next.
        await("partition 1 is served")
                .until(
                        () ->
                                partitions(
                                        send(
                                                request(epoch++)
                                                        .setSessionId(session)
                                                        .setMaxBytes(1))),
                        served -> served.stream().anyMatch(data -> data.partitionIndex() == 1));
    }

    @Test
    void onlyTheFirstBatchMayExceedMaxBytes() {
        write(0, "x".repeat(600));
        write(1, "y".repeat(600));

        var first = send(request(0).setTopics(from(1, 0)).setMaxBytes(1_000));
        session = first.sessionId();

        assertThat(partitions(first))
                .extracting(partition -> partition.records().sizeInBytes() > 0)
                .containsExactly(true, false);
        assertThat(partitions(next(List.of(at(0, 2)), 10_000)))
                .extracting(PartitionData::partitionIndex)
                .containsExactly(1);
    }

    @Test
    void rejectsWrongSessionEpochAndUnknownSession() {
        var skipped = request(epoch + 1).setSessionId(session);
        assertThat(send(skipped).errorCode()).isEqualTo(Errors.INVALID_FETCH_SESSION_EPOCH.code());

        var unknown = request(1).setSessionId(session == 1 ? 2 : session - 1);
        assertThat(send(unknown).errorCode()).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND.code());

        var last = request(-1).setSessionId(session);
        assertThat(send(last).sessionId()).isZero();
        assertThat(send(request(epoch).setSessionId(session)).errorCode())
                .isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND.code());
    }

    @Test
    void answersARepeatedSessionEpochWithoutChangingTheSession() {
        write(0, "second");
        assertThat(partitions(next(List.of(at(0, 1)), 10_000))).hasSize(1);

        var repeated = send(request(epoch - 1).setSessionId(session).setTopics(from(0, 0)));

        assertThat(partitions(repeated)).isEmpty();
        assertThat(repeated.sessionId()).isZero();
        assertThat(next(List.of(at(0, 2)), 0).sessionId()).isEqualTo(session);
    }

    private FetchResponseData next(List<FetchPartition> changes, int waitMs) {
        var request = request(epoch++).setSessionId(session).setMaxWaitMs(waitMs);
        if (!changes.isEmpty()) {
            request.setTopics(List.of(new FetchTopic().setTopic(topic).setPartitions(changes)));
        }
        return send(request);
    }

    private static FetchRequestData request(int epoch) {
        return new FetchRequestData()
                .setMaxWaitMs(10_000)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .setSessionEpoch(epoch);
    }

    private List<FetchTopic> from(long... offsets) {
        var partitions =
                IntStream.range(0, offsets.length).mapToObj(i -> at(i, offsets[i])).toList();
        return List.of(new FetchTopic().setTopic(topic).setPartitions(partitions));
    }

    private static FetchPartition at(int partition, long offset) {
        return new FetchPartition()
                .setPartition(partition)
                .setFetchOffset(offset)
                .setPartitionMaxBytes(1 << 20);
    }

    private FetchResponseData send(FetchRequestData request) {
        return reader.call(KafkaApi.FETCH, VERSION, request, new FetchResponseData());
    }

    private static List<PartitionData> partitions(FetchResponseData response) {
        assertThat(response.errorCode()).isZero();
        return response.responses().stream()
                .flatMap(partitionData -> partitionData.partitions().stream())
                .toList();
    }

    private void write(int partition, String value) {
        var batch = RecordRequestFactory.batch(Compression.NONE, value);
        var request = RecordRequestFactory.produce(-1, topic, partition, batch);
        var response = writer.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData());
        assertThat(List.copyOf(response.responses()).getFirst().partitionResponses().getFirst())
                .satisfies(partitionData -> assertThat(partitionData.errorCode()).isZero());
    }
}
