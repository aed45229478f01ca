// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.DescribeGroupProgressRequest;
import dev.weir.api.v1.DescribeGroupProgressResponse;
import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.SearchGroupsRequest;
import dev.weir.broker.TestCluster;

import io.grpc.StatusRuntimeException;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests a group's time lag and findings when aborted records follow its committed offset, and its
/// status while its coordinator changes or is down.
@Tag("long")
class GroupTimeLagTest {

    private static final long AGE_MS = Duration.ofMinutes(20).toMillis();
    private static final int NO_NODE = -1;

    private static TestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.ofThree(directory);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static void createTopicAndGroup(String name) {
        cluster.createTopic(name, 1);
        cluster.awaitMetadataSync();
        var request = CommitOffsetsRequest.newBuilder().setGroup(name);
        request.addOffsetsBuilder().getTopicBuilder().setName(name);
        GroupServiceGrpc.newBlockingStub(cluster.channel(1)).commitOffsets(request.build());
    }

    /// Writes one batch per record.
    private static KafkaProducer<String, String> openTransaction(
            String id, String topic, int records, long ageMs) {
        var producer =
                new KafkaProducer<>(
                        Map.<String, Object>of(
                                "bootstrap.servers",
                                cluster.bootstrap(),
                                "transactional.id",
                                id,
                                "batch.size",
                                0),
                        new StringSerializer(),
                        new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        for (int i = 0; i < records; i++) {
            var _ =
                    producer.send(
                            new ProducerRecord<>(
                                    topic, 0, System.currentTimeMillis() - ageMs, "key", "value"));
        }
        producer.flush();
        return producer;
    }

    private static DescribeGroupProgressResponse progress(int node, String group) {
        // The health check refreshes the cached status sooner.
        ExplainServiceGrpc.newBlockingStub(cluster.channel(node))
                .explainCluster(ExplainClusterRequest.getDefaultInstance());
        return ClusterStatusServiceGrpc.newBlockingStub(cluster.channel(node))
                .describeGroupProgress(
                        DescribeGroupProgressRequest.newBuilder().setGroup(group).build());
    }

    private static DescribeGroupProgressResponse awaitLag(int node, String group, long lag) {
        return await("a lag of " + lag + " and a known time lag")
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .until(
                        () -> progress(node, group),
                        each ->
                                each.getGroup().getLag() == lag
                                        && each.getGroup().getMeasuredLagMs().hasExact());
    }

    private static ExplainGroupResponse explain(String group) {
        return ExplainServiceGrpc.newBlockingStub(cluster.channel(1))
                .explainGroup(ExplainGroupRequest.newBuilder().setGroup(group).build());
    }

    @Test
    void abortedRecordsAreOffsetLagButNeitherTimeLagNorAFinding() {
        createTopicAndGroup("aborted");
        // More batches than one search reads.
        try (var producer = openTransaction("a", "aborted", 140, AGE_MS)) {
            producer.abortTransaction();
        }

        for (int node = 1; node <= 3; node++) {
            assertThat(awaitLag(node, "aborted", 141).getGroup().getLagMs()).isZero();
        }
        assertThat(explain("aborted").toString()).doesNotContain("GROUP_LAG");

        try (var producer = openTransaction("a", "aborted", 1, AGE_MS)) {
            producer.commitTransaction();
        }
        assertThat(awaitLag(1, "aborted", 143).getGroup().getLagMs())
                .isGreaterThanOrEqualTo(AGE_MS);
        assertThat(explain("aborted").toString()).contains("GROUP_LAG");
    }

    @Test
    void committedRecordBeforeTheAbortMarkerDeterminesTheTimeLag() {
        createTopicAndGroup("mixed");
        try (var aborting = openTransaction("b", "mixed", 1, 3 * AGE_MS);
                var committing = openTransaction("c", "mixed", 1, AGE_MS)) {
            committing.commitTransaction();
            aborting.abortTransaction();
        }

        assertThat(awaitLag(1, "mixed", 4).getGroup().getLagMs()).isBetween(AGE_MS, 2 * AGE_MS);
    }

    @Test
    void groupWithoutCoordinatorIsUnknownAndKeepsItsHistory() {
        createTopicAndGroup("kept");
        assertThat(IntStream.range(0, 5).anyMatch(_ -> checkOutageOfCoordinator()))
                .as("an attempt left the group without a coordinator")
                .isTrue();
    }

    /// Stops the coordinator and a second node. Returns false if the quorum lasted long enough to
    /// make the remaining node the coordinator.
    private static boolean checkOutageOfCoordinator() {
        int coordinator = explain("kept").getGroup().getCoordinator();
        int survivor = coordinator % 3 + 1;
        int third = survivor % 3 + 1;
        var first = awaitLag(survivor, "kept", 0).getSamples(0);
        var status = ClusterStatusServiceGrpc.newBlockingStub(cluster.channel(survivor));
        var all = SearchGroupsRequest.getDefaultInstance();

        cluster.stopWithoutTransfers(third, coordinator);
        int reporter =
                await("the stopped coordinator's report is gone")
                        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                        .until(
                                () -> reportedCoordinator(survivor),
                                node -> node == NO_NODE || node == survivor);
        if (reporter == NO_NODE) {
            assertThat(status.searchGroups(all).getMeasuredMatches().hasExact()).isFalse();
        }
        cluster.start(third, coordinator);

        assertThat(awaitLag(survivor, "kept", 0).getSamples(0)).isEqualTo(first);
        await("the list is complete")
                .until(() -> status.searchGroups(all).getMeasuredMatches().hasExact());
        return reporter == NO_NODE;
    }

    private static int reportedCoordinator(int node) {
        try {
            progress(node, "kept");
            return ExplainServiceGrpc.newBlockingStub(cluster.channel(node))
                    .withDeadlineAfter(Duration.ofSeconds(2))
                    .explainGroup(ExplainGroupRequest.newBuilder().setGroup("kept").build())
                    .getGroup()
                    .getCoordinator();
        } catch (StatusRuntimeException e) {
            if (e.getMessage().contains("its coordinator has not reported")) {
                return NO_NODE;
            }
            throw e;
        }
    }
}
