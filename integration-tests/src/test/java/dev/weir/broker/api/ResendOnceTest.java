// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.CountDeadLettersResponse;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.Measurement;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.ReadResponse;
import dev.weir.api.v1.ResendDeadLettersRequest;
import dev.weir.api.v1.ResendDeadLettersResponse;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.cli.CliRunResult;
import dev.weir.client.ConfigResource;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.RecordHeader;

import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests on three nodes that each dead letter is resent once. Each test uses one name for its group
/// and its source topic.
@Tag("long")
class ResendOnceTest {

    @AutoClose private static TestCluster cluster;

    @AutoClose private final WeirClient client = WeirClient.connect(cluster.bootstrap());

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.ofThree(directory);
    }

    @ParameterizedTest
    @CsvSource({"large-batches, 1048588", "small-batches, 2000"})
    void concurrentCallersAppendAndCountEachLetterOnce(String name, String maxBatchBytes) {
        cluster.createTopic(name, 2, Map.of("max.message.bytes", maxBatchBytes));
        createGroup(name);
        var jobs = appendLetters(name, name, 1_500);
        appendLetters(name, "another-group", 10);
        assertThat(count(name).getRemaining().getExact()).isEqualTo(1_500);

        var counts =
                ConcurrentCalls.run(
                        4,
                        caller ->
                                resendAll(
                                        1 + caller % 3,
                                        request(name).setMaxRecords(500 - 100 * caller)));

        assertThat(read(name, 0, 1)).containsExactlyInAnyOrderElementsOf(jobs);
        assertThat(counts.stream().mapToLong(each -> each).sum()).isEqualTo(1_500);
        assertThat(count(name).getRemaining())
                .isEqualTo(Measurement.newBuilder().setExact(0).build());
        assertThat(count(name).getNextOffsetsList()).containsExactly(1_510L);
    }

    @Test
    void callerContinuesAStepThatHasReachedOnlySomePartitions() {
        var name = "interrupted";
        var topic = CreateTopicRequest.newBuilder().setName(name);
        topic.addReplicaAssignmentBuilder().addNodeIds(1);
        topic.addReplicaAssignmentBuilder().addNodeIds(3);
        new TestApiClient(cluster.channel(1)).admin().createTopic(topic.build());
        createGroup(name);
        var jobs = appendLetters(name, name, 20);
        cluster.stop(3);

        await("the records of the available partition")
                .until(
                        () -> {
                            assertThatThrownBy(
                                            () ->
                                                    stub(1).withDeadlineAfter(2, TimeUnit.SECONDS)
                                                            .resendDeadLetters(
                                                                    request(name).build()))
                                    .isInstanceOf(StatusRuntimeException.class);
                            return !read(name, 0).isEmpty();
                        });
        // The coordinator and the partitions must recover their state from their logs.
        cluster.stopAll();
        cluster.startAll();

        long resent =
                await("the repeated call")
                        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                        .until(() -> resendAll(2, request(name).setMaxRecords(3)), _ -> true);
        assertThat(read(name, 0, 1)).containsExactlyInAnyOrderElementsOf(jobs);
        assertThat(resent).isEqualTo(20);
    }

    @Test
    void resendsOnlyTheLettersThatWereCounted() {
        var name = "counted";
        cluster.createTopic(name, 2);
        createGroup(name);
        var jobs = appendLetters(name, name, 3);
        var counted = count(name);
        appendLetters(name, name, 2);
        var groups = client.admin().shareGroups();

        assertThat(groups.resendDeadLetters(name, counted, false).getResent()).isEqualTo(3);
        assertThat(
                        CliRunResult.of(
                                        "queue resend counted --dry-run --bootstrap "
                                                + cluster.bootstrap())
                                .succeeded())
                .contains("counted-dead has 2 dead letter(s)");

        cluster.deleteTopic(name + "-dead");
        createGroup(name);
        assertThatThrownBy(() -> groups.resendDeadLetters(name, counted, false))
                .hasMessageContaining("has been replaced");
        assertThat(read(name, 0, 1)).containsExactlyInAnyOrderElementsOf(jobs);
    }

    private void createGroup(String name) {
        cluster.createTopic(
                name + "-dead", 1, Map.of("errors.deadletterqueue.group.enable", "true"));
        client.admin()
                .alterConfigs(
                        new ConfigResource.Group(name),
                        Map.of("errors.deadletterqueue.topic.name", name + "-dead"),
                        List.of());
        cluster.awaitMetadataSync();
        client.admin()
                .shareGroups()
                .resetShareOffsets(name, Map.of(new TopicPartition(name, 0), 0L));
    }

    /// Appends letters for the two partitions of a topic in turn, and returns their values.
    private List<String> appendLetters(String topic, String group, int count) {
        var values = IntStream.range(0, count).mapToObj(number -> "job " + number).toList();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < count; i++) {
                var origin = new HashMap<>(DeadLettersTest.origin(group, topic));
                origin.put("__dlq.errors.partition", String.valueOf(i % 2));
                var headers =
                        origin.entrySet().stream()
                                .map(each -> RecordHeader.ofUtf8(each.getKey(), each.getValue()))
                                .toList();
                var _ =
                        producer.send(
                                new ProducerRecord(
                                        topic + "-dead",
                                        0,
                                        null,
                                        values.get(i).getBytes(StandardCharsets.UTF_8),
                                        headers,
                                        null));
            }
            producer.flush(Duration.ofMinutes(1));
        }
        return values;
    }

    private CountDeadLettersResponse count(String group) {
        return await("an exact count")
                .until(
                        () -> client.admin().shareGroups().countDeadLetters(group),
                        found -> found.getRemaining().hasExact());
    }

    private static ResendDeadLettersRequest.Builder request(String group) {
        return ResendDeadLettersRequest.newBuilder().setGroup(group);
    }

    private static long resendAll(int node, ResendDeadLettersRequest.Builder request) {
        long resent = 0;
        ResendDeadLettersResponse step;
        do {
            step = stub(node).resendDeadLetters(request.build());
            resent += step.getResent();
        } while (!step.getDone());
        return resent;
    }

    private static ShareGroupServiceGrpc.ShareGroupServiceBlockingStub stub(int node) {
        return ShareGroupServiceGrpc.newBlockingStub(cluster.channel(node));
    }

    private static List<String> read(String topic, int... partitions) {
        var values = new ArrayList<String>();
        for (int partition : partitions) {
            var request =
                    ReadRequest.newBuilder()
                            .setTopic(TestApiClient.topic(topic))
                            .setPartition(partition);
            request.getStartBuilder().setEarliest(true);
            ReadResponse response;
            do {
                response = new TestApiClient(cluster.channel(1)).fetch().read(request.build());
                response.getRecordsList()
                        .forEach(each -> values.add(each.getValue().toStringUtf8()));
                request.getStartBuilder().setOffset(response.getNextOffset());
            } while (response.getNextOffset() < response.getHighWatermark());
        }
        return values;
    }
}
