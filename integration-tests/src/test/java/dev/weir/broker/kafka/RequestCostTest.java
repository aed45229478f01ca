// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;

import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.record.Compression;

import jdk.jfr.Event;
import jdk.jfr.Name;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Bounds the work of three nodes for a fixed produce request and a fixed fetch, so that the cost
/// of a small request cannot grow unnoticed (ADR 0054). Each has one record of 1 kB for each of
/// eight partitions.
///
/// The tests count, and measure no time. Timers add work to some requests, so the lower quartile of
/// many requests is compared. Tests run without the optimizing compiler, which would remove some
/// allocations. The bounds on bytes are a tenth above the measured values.
@Isolated
@Tag("long")
class RequestCostTest {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 8;
    private static final int REPLICAS = 3;
    private static final int REQUESTS = 100;
    private static final String VALUE = "x".repeat(1_000);
    private static final String TURN = "dev.weir.replica.shell.PartitionEventProcessor::onTurnEnd";
    private static final String FILE_WRITE = "dev.weir.log.disk.RealDiskFile::write";

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static RawKafkaClient client;
    private static Map<Integer, Long> lastOffsets;

    @Name("weir.test.Request")
    static final class RequestEvent extends Event {}

    @BeforeAll
    static void startCluster() throws Exception {
        cluster = TestCluster.ofThree(directory.resolve("cluster"));
        var assignment =
                IntStream.range(0, PARTITIONS)
                        .boxed()
                        .collect(Collectors.toMap(each -> each, _ -> List.of(1, 2, 3)));
        try (var admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, assignment))).all().get();
        }
        client = new RawKafkaClient(cluster.node(1).port());
        await("all partitions accept records").untilAsserted(RequestCostTest::produce);
        // The first 64 KiB of a segment are written at once.
        IntStream.range(0, REQUESTS).forEach(_ -> produce());
    }

    @AfterAll
    static void stopCluster() {
        client.close();
        cluster.close();
    }

    @Test
    void produceRequestStaysWithinItsCost() throws IOException {
        // A batch is appended and flushed on each replica, and each follower acknowledges it.
        assertThat(calls(TURN, RequestCostTest::produce))
                .as("mailbox turns")
                .isBetween(1L, 8L * PARTITIONS);
        // Each replica writes the batches to its journal, at once or in two parts.
        assertThat(calls(FILE_WRITE, RequestCostTest::produce))
                .as("file writes")
                .isBetween(1L, REPLICAS * 2L);
        assertThat(allocatedBytes(RequestCostTest::produce)).as("bytes").isBetween(1L, 220_000L);
    }

    @Test
    void fetchStaysWithinItsCost() throws IOException {
        produce();

        assertThat(calls(TURN, RequestCostTest::fetch)).as("mailbox turns").isZero();
        assertThat(calls(FILE_WRITE, RequestCostTest::fetch)).as("file writes").isZero();
        assertThat(allocatedBytes(RequestCostTest::fetch)).as("bytes").isBetween(1L, 28_000L);
    }

    private static void produce() {
        var request =
                RecordRequestFactory.produce(
                        -1, TOPIC, 0, RecordRequestFactory.batch(Compression.NONE, VALUE));
        var topic = request.topicData().iterator().next();
        var records = topic.partitionData().getFirst().records();
        topic.setPartitionData(
                IntStream.range(0, PARTITIONS)
                        .mapToObj(
                                each ->
                                        new PartitionProduceData()
                                                .setIndex(each)
                                                .setRecords(records))
                        .toList());

        var response = client.call(KafkaApi.PRODUCE, 12, request, new ProduceResponseData());

        var partitions = response.responses().iterator().next().partitionResponses();
        assertThat(partitions).hasSize(PARTITIONS).allMatch(each -> each.errorCode() == 0);
        lastOffsets =
                partitions.stream()
                        .collect(Collectors.toMap(each -> each.index(), each -> each.baseOffset()));
    }

    /// Reads the last record of each partition.
    private static void fetch() {
        var request = RecordRequestFactory.fetch(TOPIC, 0, 0);
        request.topics()
                .getFirst()
                .setPartitions(
                        IntStream.range(0, PARTITIONS)
                                .mapToObj(
                                        each ->
                                                new FetchPartition()
                                                        .setPartition(each)
                                                        .setFetchOffset(lastOffsets.get(each))
                                                        .setPartitionMaxBytes(1 << 20))
                                .toList());

        var response = client.call(KafkaApi.FETCH, 12, request, new FetchResponseData());

        assertThat(response.responses().getFirst().partitions())
                .hasSize(PARTITIONS)
                .allMatch(each -> each.records().sizeInBytes() / VALUE.length() == 1);
    }

    /// Returns the bytes that all other threads allocate during a request. Each request follows a
    /// new record, because a fetch takes another path once the segment has been flushed.
    private static long allocatedBytes(Runnable request) {
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        LongSupplier others =
                () ->
                        threads.getTotalThreadAllocatedBytes()
                                - threads.getCurrentThreadAllocatedBytes();
        return lowerQuartile(
                LongStream.generate(
                                () -> {
                                    produce();
                                    long before = others.getAsLong();
                                    request.run();
                                    return others.getAsLong() - before;
                                })
                        .limit(REQUESTS));
    }

    /// Returns the number of calls of a method that begin during a request.
    private static long calls(String method, Runnable request) throws IOException {
        var file = directory.resolve("calls.jfr");
        try (var recording = new Recording()) {
            recording.enable("jdk.MethodTrace").with("filter", method).withoutStackTrace();
            recording.enable(RequestEvent.class);
            recording.start();
            for (int i = 0; i < REQUESTS; i++) {
                var event = new RequestEvent();
                event.begin();
                request.run();
                event.commit();
            }
            recording.stop();
            recording.dump(file);
        }
        var isCall =
                RecordingFile.readAllEvents(file).stream()
                        .collect(Collectors.partitioningBy(each -> each.hasField("method")));
        assertThat(isCall.get(false)).hasSize(REQUESTS);
        return lowerQuartile(
                isCall.get(false).stream().mapToLong(each -> countWithin(each, isCall.get(true))));
    }

    private static long countWithin(RecordedEvent request, List<RecordedEvent> calls) {
        return calls.stream()
                .map(RecordedEvent::getStartTime)
                .filter(
                        start ->
                                start.isAfter(request.getStartTime())
                                        && start.isBefore(request.getEndTime()))
                .count();
    }

    private static long lowerQuartile(LongStream values) {
        long[] sorted = values.sorted().toArray();
        return sorted[sorted.length / 4];
    }
}
