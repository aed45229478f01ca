// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.ElectLeadersRequest;
import dev.weir.api.v1.ElectionType;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestShareMember;
import dev.weir.broker.TestShareMember.Received;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.client.AdminResults;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.LeaderRouting;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;
import dev.weir.testkit.FileTrees;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Tests an unclean election as an operator runs it: the preview, the confirmation, the health
/// warning about possibly lost records, and its acknowledgement.
@Tag("long")
class UncleanElectionTest {

    private static final String ELECT = "cluster elect-leaders --topic t --unclean";

    private ClusterOperator operator;
    private TestCluster cluster;

    /// Starts the voter 1 and the brokers 2 and 3, which have the replicas of `t-0`.
    @BeforeEach
    void startCluster(@TempDir Path directory) {
        operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
        operator.startVoters(1);
        operator.addBrokers(1, 2, 3);
        operator.run("topic create t --replica-assignment 2:3 --config min.insync.replicas=1")
                .succeeded();
    }

    @AfterEach
    void closeAndAssertNoHalt() {
        cluster.close();
    }

    @Test
    void electionNeedsAConfirmationAndItsLossIsReportedUntilAcknowledged() {
        produce(3);
        operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
        assertThat(operator.run(ELECT).err()).contains("no partition needs an unclean election");
        cluster.stop(3);
        awaitExplanation("in sync 2 of");
        produce(2);
        cluster.stop(2);
        cluster.start(3);

        var logEnds = "(?s).* 2 +unknown +unknown +unknown +the node is down\\n +3 +0 +3 +\\d\\n.*";
        assertThat(awaitExplanation("would elect node 3")).matches(logEnds);
        assertThat(operator.run("cluster health").out()).doesNotContain("POSSIBLE_DATA_LOSS");
        var unconfirmed = operator.run(ELECT);
        assertThat(unconfirmed.out()).matches(logEnds).contains("any that only node 2 has");
        assertThat(unconfirmed.err()).contains("add --yes");
        assertThat(operator.run(ELECT + " --dry-run --yes --output json").succeeded())
                .contains("\"elected\":[]", "\"leader\":3", "\"logEndOffset\":null");
        var request = ElectLeadersRequest.newBuilder().setType(ElectionType.ELECTION_TYPE_UNCLEAN);
        request.addPartitionsBuilder().getTopicBuilder().setName("t");
        var stub = AdminServiceGrpc.newBlockingStub(cluster.channel(1));
        assertThatThrownBy(() -> stub.electLeaders(request.build()))
                .hasMessageContaining("allow_loss");
        assertThat(explain()).contains("no leader");

        assertThat(operator.run(ELECT + " --yes").succeeded()).contains("elected t-0");
        cluster.start(2);
        cluster.stop(1);
        cluster.start(1);

        operator.run("cluster voters 1,2,3").succeeded();
        operator.awaitReady();
        assertThat(operator.run("cluster health").out())
                .contains("degraded", "POSSIBLE_DATA_LOSS: Partition t-0");
        assertThat(operator.run("cluster acknowledge-loss").err()).contains("add --yes");
        assertThat(operator.run("cluster acknowledge-loss --epoch 99 --yes").err())
                .contains("another epoch");
        var advised = explain().replaceAll("(?s).*'weir (cluster acknowledge-loss[^']*)'.*", "$1");
        operator.runOn(3, advised + " --yes").succeeded();
        CliRunResult.await(
                () -> operator.run("cluster health"), out -> out.contains("RECORDS_QUARANTINED"));
        operator.run("quarantine discard --all --node 2 --yes").succeeded();
        operator.awaitHealthy();
        assertThat(explain()).doesNotContain("POSSIBLE_DATA_LOSS");
        assertThat(operator.run("cluster history").succeeded())
                .contains("acknowledged the possible loss of records in t-0");
    }

    /// Covers https://github.com/apache/rocketmq/issues/4771.
    @Test
    void groupsResumeWhereTheLogDiverged() throws Exception {
        produce(1);
        consume("behind", 1);
        produce(2);
        operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
        cluster.stop(3);
        awaitExplanation("in sync 2 of");
        produce(2);
        consume("ahead", 5);
        var partition = new TopicPartition("t", 0);
        Map<String, Object> config =
                Map.of("bootstrap.servers", operator.address(1, Listener.CLIENT).toString());
        try (var admin = Admin.create(config)) {
            var withEpoch = new OffsetAndMetadata(5, Optional.of(0), "");
            admin.alterConsumerGroupOffsets("kafka", Map.of(partition, withEpoch)).all().get();
            admin.alterConsumerGroupOffsets("no-epoch", Map.of(partition, new OffsetAndMetadata(5)))
                    .all()
                    .get();
        }
        operator.awaitAudited("no-epoch");
        cluster.stop(2);
        cluster.start(3);
        awaitExplanation("would elect node 3");
        operator.run(ELECT + " --yes").succeeded();
        produce(4);
        cluster.start(2);
        operator.awaitHealthyExceptFor(
                "TOO_FEW_VOTERS", "POSSIBLE_DATA_LOSS", "RECORDS_QUARANTINED");

        var resumesAt = Map.of("behind", 1L, "ahead", 3L, "kafka", 3L, "no-epoch", 5L);
        try (var admin = Admin.create(config);
                var client = WeirClient.connect(cluster.bootstrap())) {
            for (var each : resumesAt.entrySet()) {
                // Kafka clients get the stored offset, because some commit a constant epoch.
                long stored = each.getKey().equals("behind") ? 1 : 5;
                var offsets = admin.listConsumerGroupOffsets(each.getKey());
                assertThat(offsets.partitionsToOffsetAndMetadata().get())
                        .extractingByKey(partition)
                        .extracting(OffsetAndMetadata::offset)
                        .as(each.getKey())
                        .isEqualTo(stored);
                assertThat(firstOffsetOfKafkaConsumer(config, each.getKey(), partition))
                        .isEqualTo(each.getValue());
                assertThat(
                                AdminResults.offsets(
                                                client.admin()
                                                        .listGroupOffsets(each.getKey(), Set.of()))
                                        .values())
                        .containsExactly(each.getValue());
                var described = client.admin().describeGroup(each.getKey()).getPartitions(0);
                assertThat(AdminResults.committedOffset(described)).hasValue(each.getValue());
            }
            consume("ahead", 1);
            assertThat(
                            AdminResults.offsets(client.admin().listGroupOffsets("ahead", Set.of()))
                                    .values())
                    .containsExactly(4L);
        }
        assertThat(explain()).contains("reset the consumer groups");
    }

    /// Sarama commits leader epoch 0, whatever the epoch of the record.
    @Test
    void constantEpochOfACommitRewindsNoConsumerAfterACleanElection() throws Exception {
        produce(2);
        operator.run("cluster reassign t --partition 0 --to 3,2 --wait").succeeded();
        operator.run("cluster elect-leaders --topic t");
        awaitExplanation("node 3 leads");
        produce(3);
        Map<String, Object> config =
                Map.of("bootstrap.servers", operator.address(1, Listener.CLIENT).toString());
        try (var admin = Admin.create(config)) {
            var commit = new OffsetAndMetadata(4, Optional.of(0), "");
            admin.alterConsumerGroupOffsets("constant", Map.of(new TopicPartition("t", 0), commit))
                    .all()
                    .get();
        }

        try (var client = WeirClient.connect(cluster.bootstrap());
                var consumer = client.consumer(manual("constant"))) {
            assertThat(poll(consumer::poll, 1)).containsExactly(4L);
        }
    }

    private static long firstOffsetOfKafkaConsumer(
            Map<String, Object> bootstrap, String group, TopicPartition partition) {
        var config = new HashMap<>(bootstrap);
        config.put("group.id", group);
        config.put("enable.auto.commit", false);
        var deserializer = new ByteArrayDeserializer();
        try (var consumer = new KafkaConsumer<>(config, deserializer, deserializer)) {
            consumer.assign(Set.of(partition));
            return consumer.poll(Duration.ofMinutes(1)).iterator().next().offset();
        }
    }

    @Test
    void runningReadersResumeWhereTheLogDiverged() {
        produce(3);
        operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
        var partition = new dev.weir.client.TopicPartition("t", 0);
        var node1 = ConnectionConfig.of(operator.address(1, Listener.CLIENT).toString());
        try (var direct = WeirClient.connect(node1);
                var viaNode1 = WeirClient.connect(node1.withRouting(LeaderRouting.VIA_BOOTSTRAP));
                var reconnecting = direct.reader(ReaderConfig.DEFAULT);
                var seeking = direct.reader(ReaderConfig.DEFAULT);
                var staysOpen = viaNode1.reader(ReaderConfig.DEFAULT);
                var consumer = direct.consumer(ConsumerConfig.of("running", "t"))) {
            assertThat(poll(consumer::poll, 3)).containsExactly(0L, 1L, 2L);
            operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
            cluster.stop(3);
            awaitExplanation("in sync 2 of");
            produce(3);
            assertThat(poll(consumer::poll, 3)).containsExactly(3L, 4L, 5L);
            for (var reader : List.of(reconnecting, seeking, staysOpen)) {
                reader.assign(partition, StartPosition.EARLIEST);
                assertThat(poll(reader::poll, 6)).endsWith(5L);
            }
            cluster.stop(2);
            cluster.start(3);
            awaitExplanation("would elect node 3");
            operator.run(ELECT + " --yes").succeeded();

            produce(1);
            assertThat(poll(staysOpen::poll, 1)).containsExactly(3L);
            assertThat(staysOpen.highWatermark(partition)).hasValue(4);
            produce(3);
            assertThat(poll(reconnecting::poll, 4)).containsExactly(3L, 4L, 5L, 6L);
            seeking.assign(partition, StartPosition.at(6));
            assertThat(poll(seeking::poll, 1)).containsExactly(6L);
            cluster.start(2);
            assertThat(poll(consumer::poll, 1)).containsExactly(3L);
            consumer.commitSync();
            assertThat(
                            AdminResults.offsets(
                                            direct.admin().listGroupOffsets("running", Set.of()))
                                    .values())
                    .containsExactly(4L);
        }
    }

    @Test
    void consumersSkipNothingAfterALateCommitOrWhileTheLeaderIsDown() {
        produce(3);
        consume("resumed", 1);
        operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
        cluster.stop(3);
        awaitExplanation("in sync 2 of");
        produce(3);
        consume("resumed", 5);
        var partition = new dev.weir.client.TopicPartition("t", 0);
        try (var client = WeirClient.connect(operator.address(1, Listener.CLIENT).toString());
                var late = client.consumer(manual("late"));
                var rewound = client.consumer(manual("rewound"))) {
            assertThat(poll(late::poll, 6)).endsWith(5L);
            assertThat(poll(rewound::poll, 6)).endsWith(5L);
            cluster.stop(2);
            cluster.start(3);
            awaitExplanation("would elect node 3");
            operator.run(ELECT + " --yes").succeeded();
            produce(4);

            late.commitSync(Map.of(partition, 5L));
            assertThat(
                            AdminResults.offsets(client.admin().listGroupOffsets("late", Set.of()))
                                    .values())
                    .containsExactly(3L);
            rewound.seek(partition, StartPosition.at(5));
            assertThat(poll(rewound::poll, 1)).containsExactly(3L);

            // Node 2 keeps the coordinator available, but must not take over the partition.
            cluster.start(2);
            operator.run("cluster reassign t --partition 0 --to 3 --wait").succeeded();
            cluster.stop(3);
            awaitExplanation("no leader");
            try (var resumed = client.consumer(manual("resumed"))) {
                await("the partition is assigned")
                        .untilAsserted(
                                () -> {
                                    assertThat(resumed.poll(Duration.ofMillis(10))).isEmpty();
                                    assertThat(resumed.assignment()).contains(partition);
                                });
                assertThat(resumed.position(partition)).hasValue(6);
                cluster.start(3);
                assertThat(poll(resumed::poll, 1)).containsExactly(3L);
            }
        }
    }

    @Test
    void kafkaShareConsumersOfARecreatedGroupWaitUntilTheLossIsAcknowledged() throws Exception {
        var bootstrap = operator.address(1, Listener.CLIENT).toString();
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap))) {
            produce(3);
            startShareGroupAtEarliest(admin);
            assertThat(acceptThrough(2)).containsExactly(0L, 1L, 2L);
            operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
            cluster.stop(3);
            awaitExplanation("in sync 2 of");
            produce(2);
            assertThat(acceptThrough(4)).containsExactly(3L, 4L);
            admin.deleteShareGroups(List.of("workers")).all().get();
            startShareGroupAtEarliest(admin);
        }
        cluster.stop(2);
        cluster.start(3);
        awaitExplanation("would elect node 3");
        operator.run(ELECT + " --yes").succeeded();

        produce(3);
        try (var consumer = shareConsumer();
                var client = WeirClient.connect(cluster.bootstrap())) {
            Await.repeatUntil(
                    "the group has read ahead",
                    Await.TIMEOUT,
                    () -> hasScanned(client, 6),
                    () -> assertThat(consumer.poll(Duration.ofMillis(50))).isEmpty());
            assertThat(consumer.poll(Duration.ofMillis(500))).isEmpty();
        }

        operator.run("cluster acknowledge-loss --yes").succeeded();
        assertThat(acceptThrough(5)).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
    }

    /// A copy of a running node has the record of its last start, so its restore looks like a
    /// crash. <https://github.com/nats-io/nats-server/issues/5412>
    @Test
    void shareGroupRecordsALossThatTheControllerCannotSee(@TempDir Path copy) throws Exception {
        operator.run("cluster reassign t --partition 0 --to 3 --wait").succeeded();
        var bootstrap = operator.address(1, Listener.CLIENT).toString();
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap))) {
            startShareGroupAtEarliest(admin);
        }
        produce(1);
        assertThat(acceptThrough(0)).containsExactly(0L);
        var directory = cluster.config(3).dataDir();
        FileTrees.copy(directory, copy);
        produce(2);
        assertThat(acceptThrough(2)).containsExactly(1L, 2L);

        cluster.stop(3);
        FileTrees.copy(copy, directory);
        cluster.start(3);
        produce(3);

        try (var member = new TestShareMember(cluster.node(1), "workers", "t")) {
            assertThat(member.receive(3)).extracting(Received::offset).containsExactly(1L, 2L, 3L);
        }
        assertThat(explain()).contains("POSSIBLE_DATA_LOSS");
    }

    private static boolean hasScanned(WeirClient client, long endOffset) {
        var groups = client.admin().shareGroups();
        return groups.list().getGroupsCount() > 0
                && groups.describe("workers").getPartitionsList().stream()
                        .anyMatch(partition -> partition.getAvailable() == endOffset);
    }

    private KafkaShareConsumer<byte[], byte[]> shareConsumer() {
        var config = new HashMap<String, Object>();
        config.put("bootstrap.servers", operator.address(1, Listener.CLIENT).toString());
        config.put("group.id", "workers");
        config.put("fetch.max.wait.ms", 50);
        var deserializer = new ByteArrayDeserializer();
        var consumer = new KafkaShareConsumer<>(config, deserializer, deserializer);
        consumer.subscribe(List.of("t"));
        return consumer;
    }

    private void startShareGroupAtEarliest(Admin admin) throws Exception {
        var entry = new ConfigEntry("share.auto.offset.reset", "earliest");
        var group = new ConfigResource(ConfigResource.Type.GROUP, "workers");
        var change = new AlterConfigOp(entry, AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(group, List.of(change))).all().get();
        cluster.awaitMetadataSync();
    }

    /// Runs a new Kafka share consumer until it has received `lastOffset` and the group has
    /// confirmed the acceptance of all its records. Returns the offset of each delivery.
    private List<Long> acceptThrough(long lastOffset) {
        var received = new ArrayList<Long>();
        var accepted = new HashSet<Long>();
        try (var consumer = shareConsumer()) {
            consumer.setAcknowledgementCommitCallback(
                    (offsets, error) -> {
                        if (error == null) {
                            offsets.values().forEach(accepted::addAll);
                        }
                    });
            Await.repeatUntil(
                    "the acceptance of offset " + lastOffset,
                    Await.TIMEOUT,
                    () -> received.contains(lastOffset) && accepted.containsAll(received),
                    () -> {
                        for (var record : consumer.poll(Duration.ofMillis(50))) {
                            received.add(record.offset());
                        }
                        consumer.commitSync();
                    });
        }
        return received;
    }

    private static ConsumerConfig manual(String group) {
        return ConsumerConfig.builder(group).topics("t").manualCommit().build();
    }

    @Test
    void lostCommitMarkerIsWrittenAgain() {
        operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
        var viaNode1 =
                ConnectionConfig.of(operator.address(1, Listener.CLIENT).toString())
                        .withRouting(LeaderRouting.VIA_BOOTSTRAP);
        try (var client = WeirClient.connect(viaNode1)) {
            try (var transactions = client.transactions("app")) {
                operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
                transactions.run(
                        transaction -> {
                            transaction.send(ProducerRecord.of("t", null, new byte[1]));
                            awaitExplanation("high watermark 1");
                            cluster.stop(3);
                        });
            }
            // This returns when the marker is acknowledged, and the outcome is no longer stored.
            client.transactions("app").close();
        }
        cluster.stop(2);
        cluster.start(3);
        assertThat(awaitExplanation("would elect node 3")).containsPattern(" 3 +0 +1 ");

        operator.run(ELECT + " --yes").succeeded();

        var record =
                CliRunResult.await(
                        () -> operator.runOn(3, "explain record t 0 0"),
                        out -> out.contains("RECORD_READABLE") || out.contains("RECORD_ABORTED"));
        assertThat(record).contains("RECORD_READABLE");
    }

    @Test
    void ordinaryRestartsAreNoLoss() {
        produce(1);
        operator.run("consume t --group billing --max-records 1").succeeded();

        cluster.stop(2);
        cluster.start(2);
        cluster.stopAll();
        cluster.start(1, 2, 3);

        operator.run("cluster voters 1,2,3").succeeded();
        operator.awaitReady();
        assertThat(operator.run("cluster acknowledge-loss").succeeded())
                .contains("no unacknowledged loss");
    }

    private void consume(String group, int count) {
        operator.run("consume t --group " + group + " --max-records " + count).succeeded();
    }

    /// Returns the offsets of at least `count` records, or fewer if a poll times out.
    private static List<Long> poll(Function<Duration, List<ConsumerRecord>> source, int count) {
        var offsets = new ArrayList<Long>();
        while (offsets.size() < count) {
            var records = source.apply(Duration.ofSeconds(30));
            if (records.isEmpty()) {
                break;
            }
            records.forEach(record -> offsets.add(record.offset()));
        }
        return offsets;
    }

    private String explain() {
        return operator.runOn(1, "explain partition t 0").succeeded();
    }

    private String awaitExplanation(String text) {
        return CliRunResult.await(
                () -> operator.runOn(1, "explain partition t 0"), out -> out.contains(text));
    }

    private void produce(int count) {
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < count; i++) {
                producer.send(ProducerRecord.of("t", null, new byte[1])).join();
            }
        }
    }
}
