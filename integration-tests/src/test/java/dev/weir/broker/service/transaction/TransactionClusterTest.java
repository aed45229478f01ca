// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction;

import static dev.weir.broker.TestTransactionalProducer.CALLER;
import static dev.weir.broker.TestTransactionalProducer.eventually;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListTransactionsRequest;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.TransactionDescription;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestTransactionalProducer;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.cli.CliRunResult;
import dev.weir.client.AdminResults;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests transactions whose producer, coordinator and participants are on different nodes.
@Tag("long")
@Timeout(120)
class TransactionClusterTest {

    @TempDir private static Path directory;
    private static WeirClient client;
    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
        client = WeirClient.connect("127.0.0.1:" + cluster.node(1).port());
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void everyNodeCommitsAndAbortsAcrossAllLeaders() {
        cluster.createTopic("spread", 3);
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            var producer = producer(nodeId, "spread");
            for (var outcome : List.of("committed", "aborted")) {
                for (int partition = 0; partition < 3; partition++) {
                    producer.write("spread", partition, outcome + " at " + nodeId);
                }
                assertThat(producer.end(outcome.equals("committed")))
                        .isEqualTo(outcome.equals("committed"));
            }
        }

        for (int partition = 0; partition < 3; partition++) {
            awaitCommitted(
                    "spread", partition, "committed at 1", "committed at 2", "committed at 3");
        }
    }

    @Test
    void listPagesThroughTheIdsOfAllCoordinators() {
        var ids = IntStream.range(10, 40).mapToObj(n -> "paged-" + n).toList();
        var service = TestTransactionalProducer.serviceOf(cluster.node(2));
        ids.stream()
                .map(id -> service.init(id, 1_000, Optional.empty(), CALLER))
                .toList()
                .forEach(CompletableFuture::join);

        var listed = new ArrayList<TransactionDescription>();
        var request = ListTransactionsRequest.newBuilder().setPageSize(7);
        do {
            var page =
                    TransactionServiceGrpc.newBlockingStub(cluster.channel(3))
                            .listTransactions(request.build());
            assertThat(page.getTransactionsCount()).isBetween(1, 7);
            listed.addAll(page.getTransactionsList());
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());

        listed.removeIf(each -> !each.getTransactionalId().startsWith("paged-"));
        assertThat(listed).extracting(TransactionDescription::getTransactionalId).isEqualTo(ids);
        assertThat(listed).extracting(TransactionDescription::getCoordinator).contains(1, 2, 3);
    }

    /// A reassignment demotes a transaction coordinator and removes its replica at once, and the
    /// old coordinator keeps its state (apache/kafka 7963).
    @Test
    void openTransactionsSurviveReassignmentAndDecommissionOfCoordinatorAndParticipant() {
        cluster.createTopic("moved", 2);
        var committing = producer(1, "committing");
        var aborting = producer(1, "aborting");
        aborting.write("moved", 0, "aborted");
        assertThat(aborting.end(false)).isFalse();
        committing.write("moved", 0, "first");
        assertThat(committing.end(true)).isTrue();
        awaitCommitted("moved", 0, "first");
        aborting.write("moved", 0, "aborted");
        committing.write("moved", 0, "before");
        cluster.startObserver(4);

        // Each leader is demoted and loses its replica in one reassignment (KAFKA-9235).
        var partitions =
                List.of(new TopicPartition("moved", 0), shardOf("committing"), shardOf("aborting"));
        var targets = new HashMap<TopicPartition, List<Integer>>();
        for (var partition : partitions) {
            int leader = leaderOf(partition);
            targets.put(
                    partition, Stream.of(4, 1, 2, 3).filter(nodeId -> nodeId != leader).toList());
        }
        var _ = client.admin().reassignments().reassign(targets, false);
        awaitReassignments();
        // The new replica has learned of all four transactions from the copied log alone.
        assertThat(leaderOf(partitions.getFirst())).isEqualTo(4);
        awaitReadable(4, "moved", 4, "first");
        committing.write("moved", 0, "reassigned");
        committing.write("moved", 1, "reassigned");
        assertThat(aborting.end(false)).isFalse();
        awaitReadable(4, "moved", 5, "first");
        aborting.write("moved", 1, "aborted");

        assertThat(client.admin().listTransactions())
                .extracting(TransactionDescription::getTransactionalId)
                .containsOnlyOnce("committing", "aborting");
        CliRunResult.of("cluster decommission 4 --bootstrap 127.0.0.1:" + cluster.node(1).port())
                .succeeded();
        cluster.stop(4);
        assertThat(committing.end(true)).isTrue();
        assertThat(aborting.end(false)).isFalse();

        awaitCommitted("moved", 0, "first", "before", "reassigned");
        awaitCommitted("moved", 1, "reassigned");
    }

    @Test
    void stoppedNodeLosesTheTransactionsOfItsStreamsButNotThoseThatItCoordinates() {
        cluster.createTopic("restarted", 3);
        var owned = producer(3, idAt(2, "owned"));
        var coordinated = producer(1, idAt(3, "coordinated"));
        for (int partition = 0; partition < 3; partition++) {
            owned.write("restarted", partition, "aborted");
            coordinated.write("restarted", partition, "first");
        }

        cluster.stop(3);
        try {
            assertThat(coordinated.end(true)).isTrue();
            for (int partition = 0; partition < 3; partition++) {
                awaitCommitted("restarted", partition, "first");
            }
        } finally {
            cluster.start(3);
        }

        // The streams of messages to and from the restarted node are opened again.
        eventually(
                () -> {
                    var _ =
                            CliRunResult.of(
                                    "cluster elect-leaders --bootstrap 127.0.0.1:"
                                            + cluster.node(1).port());
                    assertThat(
                                    client.admin()
                                            .describeTopic("restarted")
                                            .getTopic()
                                            .getPartitionsList())
                            .anyMatch(each -> AdminResults.leader(each).orElse(-1) == 3);
                    assertThat(leaderOf(shardOf(coordinated.id()))).isEqualTo(3);
                });
        for (int partition = 0; partition < 3; partition++) {
            coordinated.write("restarted", partition, "second");
        }
        assertThat(coordinated.end(true)).isTrue();
        for (int partition = 0; partition < 3; partition++) {
            awaitCommitted("restarted", partition, "first", "second");
        }
    }

    @Test
    void logWithAnUnreadableMarkerIsReplicatedAgain() throws IOException {
        cluster.createTopic("damaged", 1);
        var partition = new TopicPartition("damaged", 0);
        var producer = producer(1, "damaged");
        producer.write("damaged", 0, "aborted");
        assertThat(producer.end(false)).isFalse();
        producer.write("damaged", 0, "committed");
        assertThat(producer.end(true)).isTrue();
        awaitCommitted("damaged", 0, "committed");
        int follower = leaderOf(partition) == 2 ? 3 : 2;
        var topicId = AdminResults.hex(client.admin().describeTopic("damaged").getTopic().getId());
        var name = topicId.replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5") + "-0";
        var data = directory.resolve("node-" + follower);

        cluster.stop(follower);
        try {
            // The log is too small for a snapshot, so recovery needs its markers.
            var segment = data.resolve(name).resolve("00000000000000000000.log");
            var bytes = Files.readAllBytes(segment);
            int firstBatchBytes = RecordBatch.at(ByteBuffer.wrap(bytes), 0).sizeBytes();
            bytes[firstBatchBytes + EndMarker.SIZE_BYTES - 9] ^= (byte) 0xff;
            Files.write(segment, bytes);
        } finally {
            cluster.start(follower);
        }
        var _ =
                client.admin()
                        .reassignments()
                        .reassign(Map.of(partition, List.of(follower)), false);
        awaitReassignments();

        awaitReadable(follower, "damaged", 4, "committed");
        var stored = Files.readAllBytes(data.resolve(name).resolve("00000000000000000000.log"));
        var first = RecordBatch.at(ByteBuffer.wrap(stored), 0);
        var marker = RecordBatch.at(ByteBuffer.wrap(stored), first.sizeBytes());
        assertThat(marker.computeCrc()).as("the replicated marker").isEqualTo(marker.crc());
        await().until(() -> client.admin().listQuarantine(follower).getEntriesCount() == 0);
    }

    /// Waits until one read of partition 0 has this last stable offset and exactly these values.
    private static void awaitReadable(
            int nodeId, String topic, long lastStableOffset, String... values) {
        var request = ReadRequest.newBuilder();
        request.getTopicBuilder().setName(topic);
        request.getStartBuilder().setOffset(0);
        var stub = FetchServiceGrpc.newBlockingStub(cluster.channel(nodeId));
        eventually(
                () -> {
                    var response = stub.read(request.build());
                    assertThat(response.getLastStableOffset()).isEqualTo(lastStableOffset);
                    assertThat(response.getRecordsList())
                            .extracting(each -> each.getValue().toString(UTF_8))
                            .containsExactly(values);
                });
    }

    /// Returns an id whose partition of the coordinator's topic prefers this node as its leader.
    private static String idAt(int nodeId, String prefix) {
        var _ =
                TestTransactionalProducer.serviceOf(cluster.node(1))
                        .findCoordinator(prefix, CALLER)
                        .join();
        var partitions =
                client.admin()
                        .describeTopic(TransactionCoordinator.STATE_TOPIC.name())
                        .getTopic()
                        .getPartitionsList();
        return IntStream.range(0, 1_000)
                .mapToObj(n -> prefix + n)
                .filter(id -> partitions.get(shardOf(id).partition()).getReplicas(0) == nodeId)
                .findFirst()
                .orElseThrow();
    }

    private static TopicPartition shardOf(String id) {
        var topic = TransactionCoordinator.STATE_TOPIC;
        return new TopicPartition(
                topic.name(), CoordinatorTopic.partitionOf(id, topic.partitionCount()));
    }

    private static int leaderOf(TopicPartition partition) {
        return AdminResults.leader(
                        client.admin()
                                .describeTopic(partition.topic())
                                .getTopic()
                                .getPartitions(partition.partition()))
                .orElse(-1);
    }

    private static void awaitReassignments() {
        eventually(
                () ->
                        assertThat(client.admin().reassignments().list().getReassignmentsList())
                                .isEmpty());
        cluster.awaitMetadataSync();
    }

    private static TestTransactionalProducer producer(int nodeId, String id) {
        return new TestTransactionalProducer(
                cluster.node(nodeId), cluster.channel(nodeId), id, CALLER);
    }

    /// Waits until the partition has no open transaction and exactly these committed values.
    private static void awaitCommitted(String topic, int partition, String... values) {
        eventually(() -> assertThat(readStable(topic, partition)).containsExactly(values));
    }

    private static List<String> readStable(String topic, int partition) {
        var values = new ArrayList<String>();
        var request = ReadRequest.newBuilder().setPartition(partition);
        request.getTopicBuilder().setName(topic);
        request.getStartBuilder().setOffset(0);
        while (true) {
            var response =
                    FetchServiceGrpc.newBlockingStub(cluster.channel(1)).read(request.build());
            assertThat(response.getLastStableOffset()).isEqualTo(response.getHighWatermark());
            response.getRecordsList().forEach(each -> values.add(each.getValue().toString(UTF_8)));
            if (response.getNextOffset() >= response.getHighWatermark()) {
                return values;
            }
            request.getStartBuilder().setOffset(response.getNextOffset());
        }
    }
}
