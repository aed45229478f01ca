// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;

import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests `DescribeQuorum` on three voters and one observer. The tests are ordered, because the
/// later ones stop nodes.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("long")
class DescribeQuorumTest {

    private static final int OBSERVER = 4;

    @TempDir private static Path directory;

    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory, Map.of("shutdown.drain.ms", "500"));
        cluster.startObserver(OBSERVER);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    @Order(1)
    void everyNodeReportsNoLagForAnIdleQuorum() {
        for (int node : List.of(1, 2, 3, OBSERVER)) {
            await().untilAsserted(() -> assertNoLag(node));
        }
    }

    private static void assertNoLag(int node) {
        var log = log(node);
        assertThat(log.currentVoters())
                .extracting(ReplicaState::replicaId)
                .containsExactly(1, 2, 3);
        assertThat(log.observers()).extracting(ReplicaState::replicaId).containsExactly(OBSERVER);
        assertThat(Stream.concat(log.currentVoters().stream(), log.observers().stream()))
                .allSatisfy(
                        replica -> {
                            assertThat(replica.logEndOffset())
                                    .isPositive()
                                    .isEqualTo(log.highWatermark());
                            assertThat(replica.lastCaughtUpTimestamp())
                                    .isBetween(1L, System.currentTimeMillis());
                        });
        var quorum = grpc(node);
        assertThat(quorum.getVotersList())
                .allMatch(voter -> voter.getMatchIndex() == log.highWatermark() - 1);
        assertThat(quorum.getObserversList())
                .singleElement()
                .matches(each -> each.getMatchIndex() == log.highWatermark() - 1);
    }

    @Test
    @Order(2)
    void stoppedVoterLagsByWhatItMissed() {
        int leader = log(OBSERVER).leaderId();
        int stopped = leader % 3 + 1;
        long endBeforeStop = endOffset(log(OBSERVER), stopped);
        cluster.stop(stopped);
        long endAtStop = endOffset(log(OBSERVER), leader);
        cluster.createTopic("missed", 1);

        var log = log(OBSERVER);

        assertThat(endOffset(log, stopped)).isBetween(endBeforeStop, endAtStop);
        assertThat(endOffset(log, leader)).isGreaterThan(endAtStop);
        assertThat(log.currentVoters().get(stopped - 1).lastCaughtUpTimestamp()).isEqualTo(-1);
    }

    @Test
    @Order(3)
    void withoutALeaderKafkaGetsATimeoutAndGrpcTheLocalView() {
        cluster.stop(log(OBSERVER).leaderId());

        await().untilAsserted(
                        () ->
                                assertThat(kafka(OBSERVER).errorCode())
                                        .isEqualTo(Errors.REQUEST_TIMED_OUT.code()));
        assertThat(grpc(OBSERVER).getVotersList())
                .hasSize(3)
                .noneMatch(voter -> voter.hasMatchIndex());
    }

    private static long endOffset(PartitionData log, int voter) {
        return log.currentVoters().get(voter - 1).logEndOffset();
    }

    private static PartitionData log(int node) {
        var response = kafka(node);
        assertThat(response.errorCode()).isZero();
        return response.topics().getFirst().partitions().getFirst();
    }

    private static DescribeQuorumResponseData kafka(int node) {
        var request =
                new DescribeQuorumRequestData()
                        .setTopics(
                                List.of(
                                        new DescribeQuorumRequestData.TopicData()
                                                .setTopicName("__cluster_metadata")
                                                .setPartitions(
                                                        List.of(
                                                                new DescribeQuorumRequestData
                                                                        .PartitionData()))));
        try (var client = new RawKafkaClient(cluster.node(node).port())) {
            return client.call(
                    KafkaApi.DESCRIBE_QUORUM, 2, request, new DescribeQuorumResponseData());
        }
    }

    private static DescribeQuorumResponse grpc(int node) {
        return MetadataServiceGrpc.newBlockingStub(cluster.channel(node))
                .describeQuorum(DescribeQuorumRequest.getDefaultInstance());
    }
}
