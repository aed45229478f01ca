// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static dev.weir.it.tiered.TieredCluster.POLL_TIMEOUT;
import static dev.weir.it.tiered.TieredCluster.collect;
import static dev.weir.it.tiered.TieredCluster.poll;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.RecordFilter;
import dev.weir.api.v1.SearchGroupsRequest;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.TopicRef;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;

import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Reads tiered topics with each kind of reader, on three nodes.
@Tag("tiered-storage")
class RemoteReadersTest {

    @TempDir private static Path directory;
    private static TieredCluster tiered;

    @BeforeAll
    static void start() {
        tiered = TieredCluster.onDirectory(directory, 3);
    }

    @AfterAll
    static void stop() {
        tiered.close();
    }

    @Test
    void groupsAndShareGroupsReadBothTiers() throws Exception {
        createWithBothTiers("groups");
        try (var consumer =
                tiered.client.consumer(
                        ConsumerConfig.builder("group")
                                .topics("groups")
                                .autoOffsetReset(StartPosition.EARLIEST)
                                .build())) {
            assertThat(
                            collect(
                                    3,
                                    values ->
                                            consumer.poll(POLL_TIMEOUT)
                                                    .forEach(
                                                            record ->
                                                                    values.add(
                                                                            TieredCluster.text(
                                                                                    record)))))
                    .containsExactly("a", "b", "c");
        }
        set(ConfigResource.Type.GROUP, "workers", "share.auto.offset.reset", "earliest");
        try (var worker =
                new KafkaShareConsumer<>(
                        tiered.kafkaConfig(Map.of("group.id", "workers", "fetch.max.wait.ms", 50)),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            worker.subscribe(List.of("groups"));
            assertThat(
                            collect(
                                    3,
                                    values ->
                                            worker.poll(POLL_TIMEOUT)
                                                    .forEach(record -> values.add(record.value()))))
                    .containsExactlyInAnyOrder("a", "b", "c");
        }
    }

    @Test
    void everyNodeReadsAndSearchesRemoteRecords() throws Exception {
        createWithBothTiers("read");
        createWithBothTiers("search");
        for (int id : tiered.cluster.runningIds()) {
            var fetch = FetchServiceGrpc.newBlockingStub(tiered.cluster.channel(id));
            var read = ReadRequest.newBuilder().setTopic(TopicRef.newBuilder().setName("read"));
            read.getStartBuilder().setOffset(1);
            assertThat(fetch.read(read.build()).getRecords(0).getOffset()).isOne();
            var search =
                    SearchRequest.newBuilder().setTopic(TopicRef.newBuilder().setName("search"));
            assertThat(fetch.search(search.build()).getRecordsCount()).isEqualTo(3);
            assertThat(
                            fetch.search(
                                            search.setOldestFirst(true)
                                                    .setSinceMs(1)
                                                    .setRecordFilter(
                                                            RecordFilter.newBuilder().setRegex("b"))
                                                    .build())
                                    .getRecordsCount())
                    .isOne();
        }
    }

    @Test
    void consumersInEveryRackReadRemoteRecords() throws Exception {
        createWithBothTiers("racks");
        for (int id : tiered.cluster.runningIds()) {
            try (var consumer =
                            tiered.consumer(
                                    List.of(new TopicPartition("racks", 0)),
                                    Map.of("client.rack", "rack-" + id));
                    var reader =
                            tiered.client.reader(ReaderConfig.DEFAULT.withRack("rack-" + id))) {
                reader.assign("racks", StartPosition.EARLIEST);
                assertThat(poll(consumer, 3)).containsExactly("a", "b", "c");
                assertThat(poll(reader, 3)).containsExactly("a", "b", "c");

                // The consumer now fetches from the replica in its rack.
                consumer.seek(new TopicPartition("racks", 0), 0);
                assertThat(poll(consumer, 3)).containsExactly("a", "b", "c");
            }
        }
    }

    @Test
    void listsTheBoundariesOfTheTiers() throws Exception {
        createWithBothTiers("bounds");
        tiered.createTopic("bounds-empty", 1);
        tiered.cluster.createTopic("bounds-untiered", 1);
        await("the last upload").until(() -> boundaries("bounds").equals(List.of(0L, 2L, 2L, 3L)));
        assertThat(boundaries("bounds-empty")).containsExactly(0L, 0L, -1L, 0L);
        assertThat(boundaries("bounds-untiered")).containsExactly(0L, 0L, -1L, -1L);
    }

    /// The largest timestamp is only in the remote tier:
    /// <https://github.com/apache/kafka/pull/17248>
    @Test
    void findsTimestampsInBothTiersAndAfterADeletionInsideARemoteBatch() throws Exception {
        tiered.createTopic("times", 1);
        produceAt("times", 100, 900, 300, 700, 200);
        keepFurtherRecordsLocal("times", 5);
        produceAt("times", 400, 700);
        assertThat(tiered.offset("times", 0, OffsetSpec.maxTimestamp())).isOne();
        assertThat(tiered.offset("times", 0, OffsetSpec.forTimestamp(400))).isOne();

        tiered.kafka
                .deleteRecords(
                        Map.of(new TopicPartition("times", 0), RecordsToDelete.beforeOffset(2)))
                .all()
                .get();
        assertThat(tiered.offset("times", 0, OffsetSpec.forTimestamp(0))).isEqualTo(2);
        assertThat(tiered.offset("times", 0, OffsetSpec.maxTimestamp())).isEqualTo(3);
        assertThat(tiered.offset("times", 0, OffsetSpec.forTimestamp(800))).isEqualTo(-1);
        produceAt("times", 850);
        assertThat(tiered.offset("times", 0, OffsetSpec.forTimestamp(800))).isEqualTo(7);
        assertThat(tiered.offset("times", 0, OffsetSpec.maxTimestamp())).isEqualTo(7);
    }

    /// An aborted transaction spans both tiers:
    /// <https://github.com/redpanda-data/redpanda/pull/7819>
    @Test
    void hidesAbortedTransactionThatSpansBothTiersAlsoOnANewReplica() throws Exception {
        var partition = new TopicPartition("aborted", 0);
        var configs =
                Map.of(
                        "remote.storage.enable",
                        "true",
                        "segment.bytes",
                        "1048576",
                        "local.retention.bytes",
                        "1000000");
        tiered.kafka
                .createTopics(
                        List.of(new NewTopic("aborted", Map.of(0, List.of(1))).configs(configs)))
                .all()
                .get();
        try (var producer = tiered.producer(Map.of("transactional.id", "aborted"))) {
            producer.initTransactions();
            producer.beginTransaction();
            for (int i = 0; i < 10; i++) {
                producer.send(new ProducerRecord<>("aborted", "x".repeat(400_000))).get();
            }
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("aborted", "committed")).get();
            producer.commitTransaction();
        }
        tiered.awaitOnlyRemote("aborted", 0, 4);

        for (int leader : List.of(1, 2)) {
            tiered.kafka
                    .alterPartitionReassignments(
                            Map.of(
                                    partition,
                                    Optional.of(new NewPartitionReassignment(List.of(leader)))))
                    .all()
                    .get();
            tiered.cluster.awaitMetadataSync();
            await("the reassignment")
                    .until(
                            () ->
                                    tiered.kafka
                                            .listPartitionReassignments()
                                            .reassignments()
                                            .get()
                                            .isEmpty());
            assertThat(tiered.offset("aborted", 0, OffsetSpec.earliestLocal())).isBetween(4L, 9L);
            assertThat(tiered.readKafka("aborted", 1)).containsExactly("committed");
            assertThat(tiered.readGrpc("aborted", 1)).containsExactly("committed");
        }
        var admin = tiered.client.admin();
        assertThat(admin.explainRecord(admin.partitionsFor("aborted").getFirst(), 0).toString())
                .contains(FindingCode.FINDING_CODE_RECORD_ABORTED.name());
    }

    @Test
    void reportsTheTimeLagOfAGroupInTheRemoteTier() throws Exception {
        long ageMs = Duration.ofDays(1).toMillis();
        tiered.createTopic("lag", 1);
        produceAt("lag", System.currentTimeMillis() - ageMs);
        tiered.awaitOnlyRemote("lag", 0, 1);
        tiered.produce("lag", List.of("new"));
        var admin = tiered.client.admin();
        admin.alterGroupOffsets("lagging", Map.of(admin.partitionsFor("lag").getFirst(), 0L));

        var status = ClusterStatusServiceGrpc.newBlockingStub(tiered.cluster.channel(1));
        var search = SearchGroupsRequest.newBuilder().setNameContains("lagging").build();
        await("the time lag")
                .untilAsserted(
                        () ->
                                assertThat(status.searchGroups(search).getGroupsList())
                                        .anyMatch(group -> group.getLagMs() >= ageMs));
    }

    private static List<Long> boundaries(String topic) throws Exception {
        var offsets = new ArrayList<Long>();
        for (var spec :
                List.of(
                        OffsetSpec.earliest(),
                        OffsetSpec.earliestLocal(),
                        OffsetSpec.latestTiered(),
                        OffsetSpec.earliestPendingUpload())) {
            offsets.add(tiered.offset(topic, 0, spec));
        }
        return offsets;
    }

    /// Creates a topic with the remote values `a` and `b`, and the local value `c`.
    private static void createWithBothTiers(String topic) throws Exception {
        tiered.createTopic(topic, 1);
        tiered.produce(topic, List.of("a", "b"));
        keepFurtherRecordsLocal(topic, 2);
        tiered.produce(topic, List.of("c"));
    }

    private static void keepFurtherRecordsLocal(String topic, long offset) throws Exception {
        tiered.awaitOnlyRemote(topic, 0, offset);
        set(ConfigResource.Type.TOPIC, topic, "local.retention.ms", "-2");
    }

    private static void set(ConfigResource.Type type, String name, String key, String value)
            throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        tiered.kafka
                .incrementalAlterConfigs(Map.of(new ConfigResource(type, name), List.of(change)))
                .all()
                .get();
        tiered.cluster.awaitMetadataSync();
    }

    /// Writes one batch.
    private static void produceAt(String topic, long... timestampsMs) {
        try (var producer = tiered.producer(Map.of("linger.ms", 60_000))) {
            for (long timestampMs : timestampsMs) {
                var _ = producer.send(new ProducerRecord<>(topic, 0, timestampMs, null, "value"));
            }
        }
    }
}
