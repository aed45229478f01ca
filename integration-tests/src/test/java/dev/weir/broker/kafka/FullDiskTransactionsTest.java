// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.cli.CliRunResult;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.SimulatedDisk;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/// Tests that open transactions can still be completed when the nodes' disks are full, and that
/// retention can then delete records to free space.
@Timeout(120)
class FullDiskTransactionsTest {

    private static final String TOPIC = "big";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    private static final Path ROOT = Path.of("/");
    private static final long RESERVED_BYTES = 2 << 20;
    private static final long CAPACITY_BYTES = 1L << 30;

    @TempDir private Path directory;
    private List<SimulatedDisk> disks;
    private List<ReservedSpaceDisk> guarded;
    private TestCluster cluster;
    private Admin admin;
    private KafkaProducer<String, String> transactional;
    private KafkaProducer<String, String> plain;

    @AfterEach
    void stop() {
        disks.forEach(disk -> disk.limitTo(CAPACITY_BYTES));
        transactional.close(Duration.ZERO);
        plain.close(Duration.ZERO);
        admin.close(Duration.ZERO);
        cluster.close();
    }

    @Test
    @Tag("long")
    void transactionAndOffsetsAreCommittedOnAFullDisk() throws Exception {
        startWithOpenTransaction(1);
        fill(1);
        assertThat(tryWrite(400_000)).isFalse();

        transactional.commitTransaction();
        admin.alterConsumerGroupOffsets("g", Map.of(PARTITION, new OffsetAndMetadata(1)))
                .all()
                .get();

        assertThat(KafkaClientTestUtils.readCommitted(cluster.bootstrap(), TOPIC).getFirst())
                .isEqualTo("open");
        // The reset creates the audit log's topic, whose first record waits for free space.
        var internal = new ListTopicsOptions().listInternal(true);
        await("the audit topic exists")
                .until(() -> admin.listTopics(internal).names().get().contains("__weir_audit"));
        lowerRetention();
        CliRunResult.await(
                () -> CliRunResult.of("cluster audit --bootstrap " + cluster.bootstrap()),
                out -> out.contains("offsets_reset"));
        await("retention frees space").until(() -> tryWrite(400_000));
    }

    @Test
    @Tag("long")
    void fullFollowersCopyTheRecordsBeforeAMarker() throws Exception {
        startWithOpenTransaction(3);
        int leader = fillFollowers();
        assertThat(tryWrite(300_000)).isTrue();
        fill(leader);

        transactional.commitTransaction();

        awaitStableOffsetAbove(12);
    }

    @Test
    @Tag("long")
    void retentionFreesFollowersThatCannotReachTheMarker() throws Exception {
        startWithOpenTransaction(3);
        fillFollowers();
        assertThat(tryWrite(900_000)).isTrue();
        transactional.commitTransaction();

        lowerRetention();

        awaitStableOffsetAbove(12);
    }

    /// Writes a transactional record at offset 0, and ten plain ones.
    private void startWithOpenTransaction(int nodes) throws Exception {
        disks = Stream.generate(SimulatedDisk::new).limit(nodes).toList();
        disks.forEach(disk -> disk.limitTo(CAPACITY_BYTES));
        guarded =
                disks.stream()
                        .map(
                                disk ->
                                        new ReservedSpaceDisk(
                                                disk,
                                                RESERVED_BYTES,
                                                ".log",
                                                ".wal",
                                                SegmentFileNames.PREALLOCATED))
                        .toList();
        cluster =
                TestCluster.builder(directory)
                        .nodes(nodes)
                        .settings(Map.of("log.retention.check.interval.ms", "200"))
                        .disks(id -> guarded.get(id - 1))
                        .start();
        // With this durability, large batches cause little preallocation.
        cluster.createTopic(
                TOPIC, 1, Map.of("segment.bytes", "1048576", "durability", "replicated"));
        cluster.awaitMetadataSync();
        var bootstrap = cluster.bootstrap();
        admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
        plain =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", bootstrap, "acks", "1", "retries", 0),
                        new StringSerializer(),
                        new StringSerializer());
        transactional = KafkaClientTestUtils.transactionalProducer(bootstrap, "app", 600_000);
        transactional.beginTransaction();
        transactional.send(new ProducerRecord<>(TOPIC, "open")).get();
        for (int i = 0; i < 10; i++) {
            assertThat(tryWrite(1_000_000)).isTrue();
        }
        try (var consumer = KafkaClientTestUtils.consumer(bootstrap, "read_uncommitted")) {
            await("the records are replicated")
                    .until(() -> consumer.endOffsets(List.of(PARTITION)).get(PARTITION) == 11);
        }
    }

    /// Leaves less than the reserve free, even after preallocated space is trimmed.
    private void fill(int node) {
        var disk = disks.get(node - 1);
        disk.limitTo(CAPACITY_BYTES - disk.usableBytes(ROOT) + RESERVED_BYTES - 150_000);
        // A rejected write makes the node check the free space from now on.
        try (var file = guarded.get(node - 1).create(ROOT.resolve("probe.log"))) {
            assertThatThrownBy(() -> file.allocate(0, CAPACITY_BYTES)).hasMessageContaining("full");
        }
    }

    /// Returns the leader.
    private int fillFollowers() throws Exception {
        int leader =
                admin.describeTopics(List.of(TOPIC))
                        .allTopicNames()
                        .get()
                        .get(TOPIC)
                        .partitions()
                        .getFirst()
                        .leader()
                        .id();
        cluster.runningIds().stream().filter(id -> id != leader).forEach(this::fill);
        return leader;
    }

    private boolean tryWrite(int bytes) throws InterruptedException {
        try {
            plain.send(new ProducerRecord<>(TOPIC, "x".repeat(bytes))).get();
            return true;
        } catch (ExecutionException _) {
            return false;
        }
    }

    private void lowerRetention() throws Exception {
        var change =
                new AlterConfigOp(
                        new ConfigEntry("retention.bytes", "3000000"), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(
                        Map.of(
                                new ConfigResource(ConfigResource.Type.TOPIC, TOPIC),
                                List.of(change)))
                .all()
                .get();
    }

    private void awaitStableOffsetAbove(long offset) {
        try (var consumer = KafkaClientTestUtils.consumer(cluster.bootstrap(), "read_committed")) {
            await("the marker is committed")
                    .until(() -> consumer.endOffsets(List.of(PARTITION)).get(PARTITION) > offset);
        }
    }
}
