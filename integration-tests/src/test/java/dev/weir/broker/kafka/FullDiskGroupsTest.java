// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.service.group.GroupCoordinator.OFFSETS_TOPIC;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ReceiveResponse;
import dev.weir.api.v1.ReceiveStart;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.api.RecordedStream;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.client.AdminResults;
import dev.weir.client.WeirClient;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.SimulatedDisk;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests that, on a full disk, a few clients cannot use up all the space that a node reserves for
/// consumer group records, such as offset commits. The test acts as several clients by connecting
/// from different loopback addresses.
@Timeout(120)
class FullDiskGroupsTest {

    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 50;
    private static final Path ROOT = Path.of("/");
    private static final long MIB = 1 << 20;
    private static final long CAPACITY_BYTES = 1L << 32;
    private static final int LIGHT = 1;

    @TempDir private Path directory;
    private List<SimulatedDisk> disks;
    private final Map<Integer, Long> capacityBytesByNode = new HashMap<>();
    private List<ReservedSpaceDisk> guarded;
    private TestCluster cluster;
    private WeirClient client;
    private Admin admin;

    @AfterEach
    void stop() {
        disks.forEach(disk -> disk.limitTo(CAPACITY_BYTES));
        admin.close();
        client.close();
        cluster.close();
    }

    @Test
    @SuppressWarnings("removal") // The only way to commit offsets without a consumer.
    void heavyOwnersTogetherBlockNeitherALightOneNorItsTransaction() throws Exception {
        start(1, 60 * MIB);
        var partition = new TopicPartition(TOPIC, 0);
        try (var producer =
                KafkaClientTestUtils.transactionalProducer(cluster.bootstrap(), "app", 600_000)) {
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(
                    Map.of(partition, new OffsetAndMetadata(7)), new ConsumerGroupMetadata("app"));

            int groups = 0;
            for (int owner = 2; owner < 22; owner++) {
                for (int count : List.of(PARTITIONS, 1)) {
                    Errors error;
                    do {
                        error = commit(owner, "heavy-" + groups++, count);
                    } while (error == Errors.NONE);
                    assertThat(error).isEqualTo(Errors.NOT_COORDINATOR);
                }
            }

            assertThat(disks.getFirst().usableBytes(ROOT)).isBetween(42 * MIB, 56 * MIB);
            assertThat(commit(LIGHT, "light", 1)).isEqualTo(Errors.NONE);
            producer.commitTransaction();
        }
        var stable = new ListConsumerGroupOffsetsOptions().requireStable(true);
        var offsets = admin.listConsumerGroupOffsets("app", stable).partitionsToOffsetAndMetadata();
        assertThat(offsets.get().get(partition).offset()).isEqualTo(7);

        disks.getFirst().limitTo(CAPACITY_BYTES);
        await("the limit ends").until(() -> commit(2, "later", PARTITIONS) == Errors.NONE);
    }

    @Test
    @Tag("services")
    void largeRequestsAreAdmittedWhileTheReserveIsLow() throws Exception {
        start(1, 47 * MIB);

        assertThat(assign("classic", 500_000)).isEqualTo(Errors.NONE);

        // Together they are larger than the spare space, so compaction must free it in between.
        for (int i = 0; i < 8; i++) {
            await("the commit is admitted")
                    .until(() -> commit(2, "large", PARTITIONS) == Errors.NONE);
        }
    }

    @Test
    @Tag("services")
    void fullFollowerLeavesTheIsrAndKeepsCoordinatingItsOwnGroups() throws Exception {
        start(3, 38 * MIB);
        var own = groupLedBy(1);
        var other = groupLedBy(2);

        assertThat(commit(LIGHT, own, 1)).isEqualTo(Errors.NONE);
        assertThat(commit(2, other, PARTITIONS)).isEqualTo(Errors.NONE);

        await("the follower is out of sync")
                .until(() -> !partitionOf(other).getIsrList().contains(1));
        assertThat(commit(LIGHT, own, 1)).isEqualTo(Errors.NONE);
        disks.getFirst().limitTo(CAPACITY_BYTES);
        await("the follower is in sync").until(() -> partitionOf(other).getIsrList().contains(1));
    }

    @Test
    @Tag("services")
    void ownerCannotFillTheFollowersOfACoordinatorThatHasSpace() throws Exception {
        start(3, 50 * MIB);
        var groups =
                IntStream.range(0, 600)
                        .mapToObj(i -> "group-" + i)
                        .filter(group -> AdminResults.leader(partitionOf(group)).orElseThrow() == 3)
                        .iterator();
        // One full follower limits nobody, because the minimum ISR does not need it.
        for (int i = 0; i < 15; i++) {
            assertThat(commit(2, groups.next(), PARTITIONS)).isEqualTo(Errors.NONE);
        }

        fill(2, 50 * MIB);
        String refused;
        do {
            refused = groups.next();
        } while (commit(2, refused, PARTITIONS) == Errors.NONE);

        assertThat(disks.get(1).usableBytes(ROOT)).isGreaterThan(42 * MIB);
        assertThat(commit(LIGHT, groups.next(), 1)).isEqualTo(Errors.NONE);

        disks.get(1).limitTo(CAPACITY_BYTES);
        var group = refused;
        await("the limit ends").until(() -> commit(2, group, PARTITIONS) == Errors.NONE);
    }

    @Test
    @Tag("services")
    void workersUseTheReserveAndLearnWhyTheyAreDelayed() throws Exception {
        startWithFreeSpace(1);
        var api = new TestApiClient(cluster.channel(1));
        api.append(api.createTopic("jobs", 1), TestApiClient.batch("a", "b"));
        fill(1, 60 * MIB);
        var holder = startWorker("jobs");
        await("a delivery").until(() -> holder.next().getDeliveriesCount() > 0);
        holder.send(ReceiveRequest.newBuilder().addAccept(1).build());
        await("the second delivery").until(() -> holder.next().getDeliveriesCount() > 0);
        var worker = startWorker("jobs");

        try (var kafka = new RawShareMember(cluster.node(1).port(), "jobs")) {
            // These commits exceed the allowance that remains afterwards for about a minute.
            for (int i = 0; i < 5; i++) {
                assertThat(commit(LIGHT, "large", PARTITIONS)).isEqualTo(Errors.NONE);
            }
            fill(1, 35 * MIB);
            holder.complete();

            var refused = RawShareMember.partition(kafka.send(kafka.request(1, 0)));
            assertThat(Errors.forCode(refused.errorCode())).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
            assertThat(refused.errorMessage()).contains("full disk");
            assertThat(client.admin().explainGroup("jobs").toString()).contains("state is full");
            var notice = await("the cause").until(worker::next, ReceiveResponse::hasUnavailable);
            assertThat(notice.getUnavailable().getMessage()).contains("full disk");

            disks.getFirst().limitTo(CAPACITY_BYTES);
            await("the stream continues").until(() -> worker.next().getDeliveriesCount() > 0);
        }
    }

    private RecordedStream<ReceiveRequest, ReceiveResponse> startWorker(String queue) {
        var stream =
                RecordedStream.open(ShareGroupServiceGrpc.newStub(cluster.channel(1))::receive);
        var start = ReceiveStart.newBuilder().setGroup(queue).addTopics(queue);
        stream.send(ReceiveRequest.newBuilder().setStart(start).build());
        await("the worker joins").until(() -> stream.next().hasStarted());
        return stream;
    }

    /// Starts a cluster in which node 1 has a full disk with `freeBytes` of its reserve left.
    private void start(int nodes, long freeBytes) throws Exception {
        startWithFreeSpace(nodes);
        fill(1, freeBytes);
        admin.listConsumerGroupOffsets("creates-the-topic").all().get();
        cluster.awaitMetadataSync();
    }

    private void startWithFreeSpace(int nodes) {
        disks = Stream.generate(SimulatedDisk::new).limit(nodes).toList();
        disks.forEach(disk -> disk.limitTo(CAPACITY_BYTES));
        guarded = disks.stream().map(FullDiskGroupsTest::withReserve).toList();
        cluster =
                TestCluster.builder(directory)
                        .nodes(nodes)
                        .settings(Map.of("replica.lag.time.max.ms", "3000"))
                        .disks(id -> guarded.get(id - 1))
                        .start();
        client = WeirClient.connect(cluster.bootstrap());
        admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()));
        cluster.createTopic(TOPIC, PARTITIONS);
    }

    private void fill(int node, long freeBytes) {
        var disk = disks.get(node - 1);
        long usedBytes =
                capacityBytesByNode.getOrDefault(node, CAPACITY_BYTES) - disk.usableBytes(ROOT);
        capacityBytesByNode.put(node, usedBytes + freeBytes);
        disk.limitTo(usedBytes + freeBytes);
        // A rejected write makes the node check the free space from now on.
        try (var file = guarded.get(node - 1).create(ROOT.resolve("probe-" + freeBytes + ".log"))) {
            assertThatThrownBy(() -> file.allocate(0, CAPACITY_BYTES)).hasMessageContaining("full");
        }
    }

    private static ReservedSpaceDisk withReserve(SimulatedDisk disk) {
        return new ReservedSpaceDisk(
                disk,
                64 * MIB,
                ".wal",
                SegmentFileNames.LOG,
                SegmentFileNames.CLEANED,
                SegmentFileNames.PREALLOCATED);
    }

    private PartitionDescription partitionOf(String group) {
        return client.admin()
                .describeTopic(OFFSETS_TOPIC.name())
                .getTopic()
                .getPartitions(CoordinatorTopic.partitionOf(group, OFFSETS_TOPIC.partitionCount()));
    }

    private String groupLedBy(int node) {
        return IntStream.range(0, 100)
                .mapToObj(i -> "group-" + i)
                .filter(group -> AdminResults.leader(partitionOf(group)).orElseThrow() == node)
                .findFirst()
                .orElseThrow();
    }

    private RawKafkaClient connect(int owner, String group) {
        var coordinator = cluster.node(AdminResults.leader(partitionOf(group)).orElseThrow());
        return new RawKafkaClient(coordinator.port(), InetAddress.ofLiteral("127.0.0." + owner));
    }

    /// Commits `count` offsets of 4 kB each.
    private Errors commit(int owner, String group, int count) throws IOException {
        var topic = new OffsetCommitRequestTopic().setName(TOPIC);
        for (int i = 0; i < count; i++) {
            topic.partitions()
                    .add(
                            new OffsetCommitRequestPartition()
                                    .setPartitionIndex(i)
                                    .setCommittedMetadata("m".repeat(4_000)));
        }
        var request = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
        try (var raw = connect(owner, group)) {
            var response =
                    raw.call(KafkaApi.OFFSET_COMMIT, 8, request, new OffsetCommitResponseData());
            return Errors.forCode(response.topics().getFirst().partitions().getFirst().errorCode());
        }
    }

    /// Joins a classic group, and sends an assignment of the given size.
    private Errors assign(String group, int bytes) throws IOException {
        var join =
                new JoinGroupRequestData()
                        .setGroupId(group)
                        .setProtocolType("connect")
                        .setSessionTimeoutMs(300_000)
                        .setRebalanceTimeoutMs(300_000);
        join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("any"));
        try (var raw = connect(LIGHT, group)) {
            var joined = raw.call(KafkaApi.JOIN_GROUP, 3, join, new JoinGroupResponseData());
            var assignment =
                    new SyncGroupRequestData.SyncGroupRequestAssignment()
                            .setMemberId(joined.memberId())
                            .setAssignment(new byte[bytes]);
            var sync =
                    new SyncGroupRequestData()
                            .setGroupId(group)
                            .setGenerationId(joined.generationId())
                            .setMemberId(joined.memberId())
                            .setAssignments(List.of(assignment));
            return Errors.forCode(
                    raw.call(KafkaApi.SYNC_GROUP, 3, sync, new SyncGroupResponseData())
                            .errorCode());
        }
    }
}
