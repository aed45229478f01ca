// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.TestApiClient.batch;
import static dev.weir.broker.api.TestApiClient.rejection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DeleteRecordsRequest;
import dev.weir.api.v1.DeletedRecords;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.RecordsToDelete;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.testkit.Await;

import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/// Tests `DeleteRecords` and its effect on reads, through the gRPC API of three nodes.
class DeleteRecordsApiTest {

    @TempDir private static Path directory;

    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory, Map.of("log.retention.check.interval.ms", "100"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static TestApiClient client(int node) {
        return new TestApiClient(cluster.channel(node));
    }

    /// Creates a topic with three replicas and appends five records in two batches.
    private static TopicRef filled(String name, String policy) {
        client(1)
                .admin()
                .createTopic(
                        CreateTopicRequest.newBuilder()
                                .setName(name)
                                .setPartitions(1)
                                .setReplicationFactor(3)
                                .putConfigs("cleanup.policy", policy)
                                .build());
        var topic = TestApiClient.topic(name);
        client(1).append(topic, keyed("a", "b", "c"));
        client(1).append(topic, keyed("d", "e"));
        return topic;
    }

    private static ByteBuffer keyed(String... values) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        for (var value : values) {
            var bytes = value.getBytes(StandardCharsets.UTF_8);
            assertThat(builder.tryAppend(System.currentTimeMillis(), bytes, bytes, List.of()))
                    .isTrue();
        }
        return builder.build();
    }

    @Test
    void compactedTopicRejectsRecordWithoutKeyThroughEveryNode() {
        var topic = filled("keyless", "compact");

        for (int node = 1; node <= 3; node++) {
            var through = client(node);
            var rejection = rejection(() -> through.append(topic, batch("no key")));

            assertThat(rejection.reason()).isEqualTo(ErrorReason.INVALID_RECORD);
            assertThat(rejection.status().getMessage())
                    .contains("keyless-0", "requires a key", "index 0");
        }
    }

    private static RecordsToDelete before(TopicRef topic, StartPosition.Builder before) {
        return RecordsToDelete.newBuilder().setTopic(topic).setBefore(before).build();
    }

    private static RecordsToDelete before(TopicRef topic, long offset) {
        return before(topic, StartPosition.newBuilder().setOffset(offset));
    }

    private static DeletedRecords delete(int node, RecordsToDelete records) {
        var request = DeleteRecordsRequest.newBuilder().addPartitions(records).build();
        return client(node).admin().deleteRecords(request).getPartitions(0);
    }

    private static PartitionDescription describe(int node, TopicRef topic) {
        try {
            return client(node)
                    .metadata()
                    .describeTopic(DescribeTopicRequest.newBuilder().setTopic(topic).build())
                    .getTopic()
                    .getPartitions(0);
        } catch (StatusRuntimeException e) {
            return PartitionDescription.getDefaultInstance();
        }
    }

    private static long earliest(int node, TopicRef topic) {
        return client(node)
                .fetch()
                .listOffsets(
                        ListOffsetsRequest.newBuilder()
                                .setTopic(topic)
                                .setPosition(StartPosition.newBuilder().setEarliest(true))
                                .build())
                .getOffset();
    }

    @Test
    void deletionThroughAnyNodeHidesRecordsBelowOffset() {
        var topic = filled("cut", "delete");

        for (int node = 1; node <= 3; node++) {
            var deleted = delete(node, before(topic, node));

            assertThat(deleted.hasError()).isFalse();
            assertThat(deleted.getTopic()).isEqualTo("cut");
            assertThat(deleted.getLogStartOffset()).isEqualTo(node);
            assertThat(earliest(node % 3 + 1, topic)).isEqualTo(node);
        }
        delete(1, before(topic, 2));

        assertThat(client(1).readAll(topic).getRecordsList())
                .extracting(record -> record.getValue().toStringUtf8())
                .containsExactly("d", "e");
        var below =
                rejection(
                        () ->
                                client(1)
                                        .fetch()
                                        .read(
                                                ReadRequest.newBuilder()
                                                        .setTopic(topic)
                                                        .setStart(
                                                                StartPosition.newBuilder()
                                                                        .setOffset(2))
                                                        .build()));
        assertThat(below.reason()).isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
        assertThat(below.metadata("log_start")).isEqualTo("3");
    }

    @Test
    void deletesByTimestampOrUpToLatest() {
        var topic = filled("named", "compact,delete");
        var first = client(1).readAll(topic).getRecords(0).getTimestampMs();

        var byTime = delete(1, before(topic, StartPosition.newBuilder().setTimestampMs(first)));
        var all = delete(1, before(topic, StartPosition.newBuilder().setLatest(true)));
        client(1).append(topic, keyed("f"));
        var allByOffset = delete(1, before(topic, -1));

        assertThat(byTime.getLogStartOffset()).isZero();
        assertThat(all.getLogStartOffset()).isEqualTo(5);
        assertThat(allByOffset.getLogStartOffset()).isEqualTo(6);
    }

    @Test
    void offsetOutOfRangeFailsOnlyItsPartition() {
        var topic = filled("short", "delete");
        var other = filled("other", "delete");

        var response =
                client(1)
                        .admin()
                        .deleteRecords(
                                DeleteRecordsRequest.newBuilder()
                                        .addPartitions(before(topic, 6))
                                        .addPartitions(before(other, 1))
                                        .build());

        var error = rejection(response.getPartitions(0).getError());
        assertThat(error.reason()).isEqualTo(ErrorReason.OFFSET_OUT_OF_RANGE);
        assertThat(error.metadata("high_watermark")).isEqualTo("5");
        assertThat(earliest(1, topic)).isZero();
        assertThat(response.getPartitions(1).getLogStartOffset()).isEqualTo(1);
    }

    @Test
    void invalidRequestDeletesNothing() {
        var topic = filled("right", "delete");
        var table = filled("table", "compact");

        assertRejected(ErrorReason.POLICY_VIOLATION, before(topic, 1), before(table, 1));
        assertRejected(ErrorReason.INVALID_REQUEST, before(topic, 1), before(topic, 2));
        assertRejected(ErrorReason.INVALID_REQUEST, before(topic, 1), before(topic, -2));
        assertRejected(
                ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                before(topic, 1),
                before(TestApiClient.topic("nobody"), 1));

        assertThat(earliest(1, topic)).isZero();
    }

    @Test
    void rejectsMissingPositionAndFutureTimestamp() {
        var topic = filled("kept", "delete");
        long nowMs = System.currentTimeMillis();

        assertRejected(
                ErrorReason.INVALID_REQUEST, RecordsToDelete.newBuilder().setTopic(topic).build());
        assertRejected(ErrorReason.INVALID_REQUEST, before(topic, StartPosition.newBuilder()));
        // A timestamp in microseconds, and one that is a year ahead.
        for (long timeMs : new long[] {nowMs * 1_000, nowMs + 365L * 86_400_000}) {
            assertRejected(
                    ErrorReason.INVALID_REQUEST,
                    before(topic, StartPosition.newBuilder().setTimestampMs(timeMs)));
        }

        assertThat(earliest(1, topic)).isZero();
        // The caller's clock may be slightly ahead.
        var now = StartPosition.newBuilder().setTimestampMs(nowMs + 5_000);
        assertThat(delete(1, before(topic, now)).getLogStartOffset()).isEqualTo(5);
    }

    private static void assertRejected(ErrorReason reason, RecordsToDelete... records) {
        var request = DeleteRecordsRequest.newBuilder();
        for (var one : records) {
            request.addPartitions(one);
        }
        assertThat(rejection(() -> client(1).admin().deleteRecords(request.build())).reason())
                .isEqualTo(reason);
    }

    /// Covers https://github.com/nats-io/nats-server/issues/4196.
    @Test
    @Timeout(120)
    @Tag("long")
    void deletionSurvivesLeaderChangeAndRestart() {
        // given: a replica that is offline during the deletion and is next in line for leadership
        var topic = filled("gone", "delete");
        var replicas = describe(1, topic).getReplicasList();
        int offline = replicas.get(1);
        int other = replicas.get(2);
        cluster.stop(offline);
        assertThat(delete(other, before(topic, 4)).getLogStartOffset()).isEqualTo(4);
        cluster.start(offline);
        await(() -> describe(other, topic).getIsrCount() == 3);

        // when
        cluster.stop(replicas.get(0));
        await(() -> describe(other, topic).getLeader() == offline);

        // then
        assertThat(earliest(other, topic)).isEqualTo(4);
        cluster.stop(offline);
        cluster.stop(other);
        cluster.startAll();
        assertThat(earliest(1, topic)).isEqualTo(4);
        await(() -> describe(1, topic).getIsrCount() == 3);
        assertThat(client(1).append(topic, batch("f")).getBaseOffset()).isEqualTo(5);
    }

    private static void await(BooleanSupplier condition) {
        Await.await().atMost(Duration.ofMinutes(2)).until(condition::getAsBoolean);
    }
}
