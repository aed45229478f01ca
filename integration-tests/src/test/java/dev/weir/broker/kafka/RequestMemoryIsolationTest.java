// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.record.Compression;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/// Tests that a Kafka client cannot delay other clients by filling the node's request memory with
/// partially sent requests. The node is configured with very little request memory, so that the
/// tests can fill it.
@Timeout(90)
@Tag("services")
class RequestMemoryIsolationTest {

    private static final String TOPIC = "orders";
    private static final int LARGE_BYTES = 8 << 20;

    private static TestNode node;

    private final List<RawKafkaClient> connections = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory, Map.of("in.flight.memory.percent", "1"));
        try (var client = WeirClient.connect(node.address())) {
            client.admin().createTopic(new NewTopic(TOPIC, 1, 1, Map.of()), false);
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @AfterEach
    void assertAllMemoryIsReleased() {
        connections.forEach(RawKafkaClient::close);
        await("all memory is released")
                .until(
                        () ->
                                usage("in-flight-heap").usedBytes() == 0
                                        && usage("in-flight-buffers").usedBytes() == 0);
    }

    @ParameterizedTest
    @CsvSource({"PRODUCE, produce-requests, 31457280", "METADATA, other-requests, 8388608"})
    void announcedSizesHoldNoMemoryEvenAtTheSameAddress(
            KafkaApi api, String resource, int sizeBytes) {
        for (int i = 0; i < 5; i++) {
            connect("127.0.0.1").sendBytes(requestStart(api, sizeBytes, 6));
            connect("127.0.0.1").sendBytes(requestStart(api, sizeBytes, 7));
        }
        await("a byte is charged").until(() -> usage(resource).usedBytes() > 0);

        assertOrdinaryRequestsSucceed();

        await("only the bytes that arrived").until(() -> usage(resource).usedBytes() <= 5 * 256);
    }

    @ParameterizedTest
    @CsvSource({"PRODUCE, produce-requests", "METADATA, other-requests"})
    void almostCompleteRequestsDelayOnlyTheirOwner(KafkaApi api, String resource) {
        var bytes = requestStart(api, LARGE_BYTES, LARGE_BYTES - 1);
        var owner = ResourceOwner.address("127.0.0.2", "raw");
        for (long i = usage(resource).limitBytes() / LARGE_BYTES + 4; i > 0; i--) {
            var stalled = connect(owner.name());
            var _ =
                    stalled.call(
                            KafkaApi.API_VERSIONS,
                            0,
                            new ApiVersionsRequestData(),
                            new ApiVersionsResponseData());
            Thread.startVirtualThread(() -> sendUntilClosed(stalled, bytes));
        }
        await("a paused connection").until(() -> usage("receive-buffers").usedBytes() > 0);
        await("a large request").until(() -> usage(resource).usedBytes() >= LARGE_BYTES);

        assertOrdinaryRequestsSucceed();

        var usage = usage(resource);
        assertThat(usage.clientIds().getFirst().owner()).isEqualTo(owner);
        assertThat(usage.usedBytes()).isLessThan(usage.limitBytes() + LARGE_BYTES + (1 << 20));
        assertThat(usage("receive-buffers").clientIds())
                .extracting(FairShare.Holding::owner)
                .contains(owner);
    }

    /// Many clients start large requests at once, which are charged as they arrive (ScyllaDB
    /// 23434).
    @Test
    void concurrentRequestsLargerThanTheBudgetAllComplete() {
        int sizeBytes = Math.clamp(usage("produce-requests").limitBytes() + 1, 1, 30 << 20);
        var request = RecordRequestFactory.produce(1, "unknown", 0, ByteBuffer.allocate(sizeBytes));
        var frame = RawKafkaClient.frame(KafkaApi.PRODUCE, 9, 7, request);
        for (int i = 0; i < 4; i++) {
            var producer = connect("127.0.0." + (1 + i % 2));
            Thread.startVirtualThread(() -> sendUntilClosed(producer, frame));
        }

        assertThat(connections).allMatch(producer -> producer.receive().correlationId() == 7);
    }

    @Test
    void stalledRequestLosesItsPlaceToAnotherOwnersLargeRequest() {
        int sizeBytes = 30 << 20;
        var stalled = connect("127.0.0.2");
        stalled.sendBytes(requestStart(KafkaApi.PRODUCE, sizeBytes, sizeBytes - 1));
        await("the stalled request")
                .until(() -> usage("produce-requests").usedBytes() >= sizeBytes);
        var request = RecordRequestFactory.produce(1, "unknown", 0, ByteBuffer.allocate(sizeBytes));

        var other = connect("127.0.0.1");
        other.sendBytes(RawKafkaClient.frame(KafkaApi.PRODUCE, 9, 7, request));

        assertThat(other.receive().correlationId()).isEqualTo(7);
    }

    private void assertOrdinaryRequestsSucceed() {
        var client = connect("127.0.0.1");
        var batch = RecordRequestFactory.batch(Compression.NONE, "x".repeat(100_000));
        var produced =
                client.call(
                        KafkaApi.PRODUCE,
                        9,
                        RecordRequestFactory.produce(-1, TOPIC, 0, batch),
                        new ProduceResponseData());
        assertThat(
                        produced.responses()
                                .iterator()
                                .next()
                                .partitionResponses()
                                .getFirst()
                                .errorCode())
                .isZero();
        var groups = Collections.nCopies(50, "g".repeat(200));
        var described =
                client.call(
                        KafkaApi.DESCRIBE_GROUPS,
                        5,
                        new DescribeGroupsRequestData().setGroups(groups),
                        new DescribeGroupsResponseData());
        assertThat(described.groups()).hasSameSizeAs(groups);
    }

    private RawKafkaClient connect(String from) {
        connections.add(new RawKafkaClient(node.node().port(), InetAddress.ofLiteral(from)));
        return connections.getLast();
    }

    /// Returns the first `count` bytes of a request, including its length.
    private static byte[] requestStart(KafkaApi api, int sizeBytes, int count) {
        return ByteBuffer.allocate(count).putInt(sizeBytes).putShort(api.key()).array();
    }

    private static void sendUntilClosed(RawKafkaClient client, byte[] bytes) {
        try {
            client.sendBytes(bytes);
        } catch (UncheckedIOException _) {
            // The test has closed the connection.
        }
    }

    private static ResourceUsage usage(String resource) {
        return node.node().resourceUsage().snapshot().stream()
                .filter(each -> each.resource().equals(resource))
                .findAny()
                .orElseThrow();
    }
}
