// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestShareMember;
import dev.weir.broker.api.RecordedStream;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Tests the series of topics, groups and queues. All values are sums over three nodes.
@Tag("long")
class ResourceMetricsTest {

    private static final Duration HOUR = Duration.ofHours(1);

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static KafkaApplication kafka;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
        kafka = new KafkaApplication(cluster);
    }

    @AfterAll
    static void stop() {
        kafka.close();
        cluster.close();
    }

    /// A request for the cluster's health measures the time lag, which otherwise takes 30 seconds.
    private static Scrape awaitTimeLag(String group, Consumer<Double> assertions) {
        return Scrape.await(
                cluster,
                scrape -> {
                    for (int id : cluster.runningIds()) {
                        var _ =
                                ExplainServiceGrpc.newBlockingStub(cluster.channel(id))
                                        .explainCluster(ExplainClusterRequest.getDefaultInstance());
                    }
                    assertThat(scrape.values())
                            .hasEntrySatisfying(
                                    "weir_group_lag_seconds{group=\"" + group + "\"}", assertions);
                });
    }

    @Test
    void reportsTopicAndLaggingGroupOnce() throws Exception {
        cluster.createTopic("orders", 2);
        kafka.produce("orders", 0, 10, HOUR);
        kafka.produce("orders", 1, 5, Duration.ZERO);
        kafka.commit("billing", "orders", 0, 4);
        kafka.commit("billing", "orders", 1, 3);

        try (var _ = kafka.stuckMember("billing", "orders")) {
            awaitTimeLag("billing", seconds -> assertThat(seconds).isBetween(3_600.0, 7_199.0));
            var scrape =
                    Scrape.awaitLines(
                            cluster,
                            """
                            weir_topic_end_offsets{topic="orders"} 15
                            weir_topic_remote_bytes{topic="orders"} 0
                            weir_topic_under_replicated_partitions{topic="orders"} 0
                            weir_group_lag_records{group="billing"} 8
                            weir_group_consumed_offsets{group="billing"} 7
                            weir_group_uncommitted_partitions{group="billing"} 0
                            weir_group_members{group="billing"} 1
                            weir_cluster_findings{code="GROUP_LAGGING",group="billing",node="",severity="degraded"} 1
                            weir_metrics_groups_complete 1
                            weir_metrics_hidden_names{kind="group"} 0
                            weir_metrics_omitted_series 0
                            kafka_brokers 3
                            kafka_broker_info{address="%s",id="1"} 1
                            kafka_topic_partitions{topic="orders"} 2
                            kafka_topic_partition_current_offset{partition="0",topic="orders"} 10
                            kafka_topic_partition_oldest_offset{partition="0",topic="orders"} 0
                            kafka_topic_partition_replicas{partition="0",topic="orders"} 3
                            kafka_topic_partition_in_sync_replica{partition="0",topic="orders"} 3
                            kafka_topic_partition_leader_is_preferred{partition="0",topic="orders"} 1
                            kafka_topic_partition_under_replicated_partition{partition="0",topic="orders"} 0
                            kafka_consumergroup_members{consumergroup="billing"} 1
                            kafka_consumergroup_current_offset{consumergroup="billing",partition="0",topic="orders"} 4
                            kafka_consumergroup_current_offset_sum{consumergroup="billing",topic="orders"} 7
                            kafka_consumergroup_lag{consumergroup="billing",partition="0",topic="orders"} 6
                            kafka_consumergroup_lag_sum{consumergroup="billing",topic="orders"} 8
                            """
                                    .formatted(cluster.member(1).address()));

            var described = kafka.admin.describeTopics(List.of("orders")).allTopicNames().get();
            int leader = described.get("orders").partitions().getFirst().leader().id();
            assertThat(scrape.values())
                    .containsEntry(
                            "kafka_topic_partition_leader{partition=\"0\",topic=\"orders\"}",
                            (double) leader)
                    .hasEntrySatisfying(
                            "weir_topic_local_bytes{topic=\"orders\"}",
                            bytes -> assertThat(bytes).isPositive())
                    .containsKey("weir_topic_written_bytes_per_second{topic=\"orders\"}");
        }
    }

    /// The second partition stays empty.
    @Test
    void reportsRecordsOfQueueByState() throws Exception {
        cluster.createTopic("jobs", 2);
        kafka.produce("jobs", 0, 20, HOUR);
        try (var worker = new TestShareMember(cluster.node(1), "workers", "jobs")) {
            var jobs = worker.receive(10);
            worker.acknowledge(Acknowledgement.Type.ACCEPT, jobs.subList(0, 1));
            worker.acknowledge(Acknowledgement.Type.REJECT, jobs.subList(1, 3));
            var delay =
                    new Acknowledgement(
                            jobs.getFirst().partition(),
                            3,
                            5,
                            Acknowledgement.Type.RELEASE,
                            1,
                            3_600_000,
                            "");
            worker.fetch(List.of(delay), 0, 0).get();

            var scrape =
                    Scrape.awaitLines(
                            cluster,
                            """
                            weir_queue_waiting_records{group="workers"} 10
                            weir_queue_locked_records{group="workers"} 4
                            weir_queue_delayed_records{group="workers"} 3
                            weir_queue_dead_records{group="workers"} 2
                            weir_group_lag_records{group="workers"} 17
                            weir_group_consumed_offsets{group="workers"} 3
                            weir_group_members{group="workers"} 1
                            """);
            assertThat(scrape.series("consumergroup=\"workers\"")).isEmpty();
        }

        // An autoscaler must see new jobs and due retries while no worker runs.
        kafka.produce("jobs", 1, 5, Duration.ZERO);
        Scrape.awaitLines(
                cluster,
                """
                weir_group_lag_records{group="workers"} 22
                weir_queue_waiting_records{group="workers"} 19
                weir_queue_locked_records{group="workers"} 0
                weir_group_members{group="workers"} 0
                """);
        awaitTimeLag("workers", seconds -> assertThat(seconds).isGreaterThanOrEqualTo(3_600));
    }

    @Test
    void countsEachFailureOnceForItsTopic() throws Exception {
        cluster.createTopic("keyed", 1, Map.of("cleanup.policy", "compact"));

        assertThatThrownBy(() -> kafka.produce("keyed", 0, 1, Duration.ZERO))
                .hasMessageContaining("key");
        try (var consumer = kafka.consumer(Map.of("auto.offset.reset", "none"))) {
            consumer.assign(List.of(new TopicPartition("keyed", 0)));
            consumer.seek(new TopicPartition("keyed", 0), 99);
            assertThatThrownBy(() -> consumer.poll(Await.TIMEOUT))
                    .isInstanceOf(OffsetOutOfRangeException.class);
        }
        Scrape.awaitLines(
                cluster,
                """
                weir_topic_errors_total{api="produce",reason="INVALID_RECORD",topic="keyed"} 1
                weir_topic_errors_total{api="fetch",reason="OFFSET_OUT_OF_RANGE",topic="keyed"} 1
                """);

        // Two of these nodes forward the request.
        for (int id : cluster.runningIds()) {
            var client = new TestApiClient(cluster.channel(id));
            var topic = TestApiClient.topic("keyed");
            var keyless =
                    AppendRequest.newBuilder()
                            .setTopic(topic)
                            .setPartition(0)
                            .setRecords(TestApiClient.records("value"))
                            .build();
            assertThat(TestApiClient.rejection(() -> client.produce().append(keyless)).reason())
                    .isEqualTo(ErrorReason.INVALID_RECORD);
            var stream = RecordedStream.open(FetchServiceGrpc.newStub(client.channel())::fetch);
            var request = FetchRequest.newBuilder();
            request.getSubscribeBuilder()
                    .setSubscriptionId(1)
                    .setTopic(topic)
                    .getStartBuilder()
                    .setOffset(99);
            stream.send(request.build());
            assertThat(stream.next().hasError()).isTrue();
            stream.complete();
        }
        Scrape.awaitLines(
                cluster,
                """
                weir_topic_errors_total{api="produce",reason="INVALID_RECORD",topic="keyed"} 4
                weir_topic_errors_total{api="fetch",reason="OFFSET_OUT_OF_RANGE",topic="keyed"} 4
                """);

        cluster.deleteTopic("keyed");
        Scrape.await(cluster, scrape -> assertThat(scrape.series("\"keyed\"")).isEmpty());
    }

    @Test
    void groupNameStaysText() throws Exception {
        cluster.createTopic("names", 1);
        kafka.commit("a\"} 1 \\ é", "names", 0, 0);

        Scrape.awaitLines(cluster, "weir_group_lag_records{group=\"a\\\"} 1 \\\\ é\"} 0");
    }

    /// <https://github.com/danielqsj/kafka_exporter/issues/437>
    @Test
    void offsetBeyondTheEndGivesNoNegativeLag() throws Exception {
        cluster.createTopic("ahead", 2);
        kafka.produce("ahead", 1, 3, Duration.ZERO);
        kafka.commit("ahead", "ahead", 0, 50);
        kafka.commit("ahead", "ahead", 1, 0);

        Scrape.awaitLines(
                cluster,
                """
                kafka_consumergroup_current_offset{consumergroup="ahead",partition="0",topic="ahead"} 50
                kafka_consumergroup_lag{consumergroup="ahead",partition="0",topic="ahead"} 0
                kafka_consumergroup_lag_sum{consumergroup="ahead",topic="ahead"} 3
                weir_group_lag_records{group="ahead"} 3
                """);
    }

    /// <https://github.com/danielqsj/kafka_exporter/issues/28> and
    /// <https://github.com/seglo/kafka-lag-exporter/issues/45>
    @Test
    void partitionWithoutCommittedOffsetHasNoLag() throws Exception {
        cluster.createTopic("partial", 2);
        kafka.produce("partial", 0, 3, Duration.ZERO);
        kafka.produce("partial", 1, 100, Duration.ZERO);

        try (var member = kafka.stuckMember("partial", "partial")) {
            var before =
                    Scrape.awaitLines(
                            cluster, "weir_group_uncommitted_partitions{group=\"partial\"} 2");
            assertThat(before.series("group=\"partial\"")).noneMatch(each -> each.contains("_lag"));

            member.commitSync(Map.of(new TopicPartition("partial", 0), new OffsetAndMetadata(1)));
            var after =
                    Scrape.awaitLines(
                            cluster,
                            """
                            weir_group_uncommitted_partitions{group="partial"} 1
                            weir_group_lag_records{group="partial"} 2
                            kafka_consumergroup_lag_sum{consumergroup="partial",topic="partial"} 2
                            """);
            assertThat(after.series("consumergroup=\"partial\",partition=\"1\"")).isEmpty();
        }
    }

    /// The marker counts as one offset, as in Kafka's tools, but no record is waiting.
    /// <https://github.com/kedacore/keda/issues/5675>
    @Test
    void transactionMarkerCausesNoTimeLag() throws Exception {
        cluster.createTopic("markers", 1);
        try (var producer = kafka.producer(Map.of("transactional.id", "markers"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("markers", "value")).get();
            producer.commitTransaction();
        }
        kafka.commit("markers", "markers", 0, 1);

        Scrape.awaitLines(cluster, "weir_group_lag_records{group=\"markers\"} 1");
        awaitTimeLag("markers", seconds -> assertThat(seconds).isZero());
    }

    /// <https://github.com/seglo/kafka-lag-exporter/issues/197> and
    /// <https://github.com/omarsmak/kafka-consumer-lag-monitoring/issues/20>
    @Test
    void deletedTopicAndGroupLeaveNoSeries() throws Exception {
        cluster.createTopic("again", 1);
        cluster.createTopic("lasting", 1);
        kafka.produce("again", 0, 100, Duration.ZERO);
        kafka.produce("lasting", 0, 2, Duration.ZERO);
        kafka.commit("reader", "again", 0, 10);
        kafka.commit("reader", "lasting", 0, 0);
        Scrape.awaitLines(cluster, "weir_group_lag_records{group=\"reader\"} 92");

        cluster.deleteTopic("again");
        cluster.createTopic("again", 1);
        cluster.awaitMetadataSync();
        try (var restarted = new KafkaApplication(cluster)) {
            restarted.produce("again", 0, 20, Duration.ZERO);
        }
        var scrape =
                Scrape.awaitLines(
                        cluster,
                        """
                        kafka_topic_partition_current_offset{partition="0",topic="again"} 20
                        weir_group_lag_records{group="reader"} 2
                        """);
        assertThat(scrape.series("\"reader\"")).noneMatch(each -> each.contains("again"));

        kafka.admin.deleteConsumerGroups(List.of("reader")).all().get();
        Scrape.await(cluster, next -> assertThat(next.series("\"reader\"")).isEmpty());
    }

    @Test
    void lagIsAbsentWhileAPartitionIsOffline() throws Exception {
        // With the observer in the cluster, the controller would place the offsets topic on it.
        kafka.admin.listConsumerGroupOffsets("split").all().get();
        cluster.startObserver(4);
        var replicas = Map.of(0, List.of(1), 1, List.of(4));
        kafka.admin.createTopics(List.of(new NewTopic("split", replicas))).all().get();
        kafka.produce("split", 0, 1, Duration.ZERO);
        kafka.produce("split", 1, 9, Duration.ZERO);
        kafka.commit("split", "split", 0, 0);
        kafka.commit("split", "split", 1, 0);
        Scrape.awaitLines(cluster, "weir_group_lag_records{group=\"split\"} 10");

        cluster.stop(4);

        Scrape.await(
                cluster,
                scrape -> {
                    assertThat(scrape.values())
                            .containsEntry(
                                    "weir_topic_under_replicated_partitions{topic=\"split\"}", 1.0);
                    assertThat(scrape.series("\"split\""))
                            .contains("weir_group_members{group=\"split\"}")
                            .noneMatch(
                                    each ->
                                            each.matches(
                                                    "(weir_group_lag|kafka_consumergroup_lag_sum|weir_topic_(local|end)).*"));
                });
    }

    /// Burrow would skip the records, and show no groups.
    @Test
    void kafkaClientCannotFetchOffsetsTopic() throws Exception {
        cluster.createTopic("burrow", 1);
        kafka.commit("burrow", "burrow", 0, 0);
        var partitions = List.of(new TopicPartition("__consumer_offsets", 0));

        try (var consumer = kafka.consumer(Map.of())) {
            // kafka-exporter looks up the offsets of all topics.
            assertThat(consumer.endOffsets(partitions)).hasSize(1);
            consumer.assign(partitions);
            assertThatThrownBy(() -> consumer.poll(Await.TIMEOUT))
                    .hasMessageContaining(
                            "error code " + Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT.code())
                    .hasMessageContaining("__consumer_offsets");
        }
    }
}
