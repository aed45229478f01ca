// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import static dev.weir.broker.TestTransactionalProducer.CALLER;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.RELEASE;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.SharePeerServiceGrpc;
import dev.weir.api.internal.v1.ShareScanRequest;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ListAuditEventsRequest;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestShareMember;
import dev.weir.broker.TestShareMember.Received;
import dev.weir.broker.TestTransactionalProducer;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.client.ConfigResource;
import dev.weir.client.ProducerRecord;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.limits.ResourceOwner;

import io.grpc.ManagedChannelBuilder;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Tests the services for share groups on three nodes, without a protocol adapter.
class ShareServiceTest {

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static WeirClient client;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory, Map.of("log.retention.check.interval.ms", "100"));

        client = WeirClient.connect(cluster.bootstrap());
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void deliversAndAcceptsRecordsOfEveryLeaderThroughEveryNode() {
        create("everywhere", 3, Map.of());
        for (int node = 1; node <= 3; node++) {
            try (var member = join(node, "everywhere")) {
                for (int partition = 0; partition < 3; partition++) {
                    append("everywhere", partition, node + "-" + partition);
                }

                var records = member.receive(3);

                assertThat(records)
                        .extracting(Received::value)
                        .containsExactlyInAnyOrder(node + "-0", node + "-1", node + "-2");
                assertThat(member.acknowledge(ACCEPT, records)).isEmpty();
                assertThat(member.acknowledge(ACCEPT, records))
                        .hasSize(3)
                        .containsOnly(ErrorReason.INVALID_RECORD_STATE);
                assertThat(admin(node).list(CALLER).join())
                        .contains(new ShareAdminService.Listing("everywhere", 1));
            }
        }
    }

    @Test
    void scanAfterAQuorumRecoveryComparesTheLastScannedBatch() {
        create("recovered", 1, Map.of());
        append("recovered", 0, "job");
        var topic = client.admin().describeTopic("recovered").getTopic();
        var address = cluster.internalAddress(topic.getPartitions(0).getLeader());
        var request =
                ShareScanRequest.newBuilder()
                        .setOffset(0)
                        .setMaxRecords(1)
                        .setResourceOwner(ResourceOwner.SYSTEM.encode());
        request.getPartitionBuilder().setTopicId(topic.getId());
        var channel =
                ManagedChannelBuilder.forAddress(address.host(), address.port())
                        .usePlaintext()
                        .build();
        try {
            var leader =
                    SharePeerServiceGrpc.newBlockingStub(channel)
                            .withInterceptors(ContextHeader.interceptor(RequestContext.ofNode(1)));
            var scanned =
                    await().until(
                                    () -> leader.shareScan(request.build()),
                                    found -> found.getRunsCount() == 1)
                            .getLog();
            // An unknown epoch counts as one from before a recovery.
            var log = scanned.toBuilder().setLeaderEpoch(-1).clearEpochs().clearStartOffsets();
            request.setOffset(1);

            assertThat(leader.shareScan(request.build()).getLog().getBatchCrc())
                    .as("the batch of a group that starts at the end")
                    .isEqualTo(scanned.getBatchCrc());
            assertThat(leader.shareScan(request.setLog(log).build()).getTruncated()).isFalse();
            log.setBatchCrc(scanned.getBatchCrc() + 1);
            assertThat(leader.shareScan(request.setLog(log).build()).getTruncated()).isTrue();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void smallRecordsOfLargeBatchesWaitUntilAWholeBatchFits() {
        create("large", 2, Map.of());
        var values = Collections.nCopies(50, "x".repeat(10_000)).toArray(String[]::new);
        append("large", 0, values);
        append("large", 1, values);
        // Only one read fits at a time.
        var memory = new FetchMemoryLimiter(1_200_000);
        var other = memory.lease(ResourceOwner.SYSTEM);
        other.add(1_100_000);
        try (var member = join(1, "large");
                var lease = memory.lease(ResourceOwner.SYSTEM)) {
            var fetch = member.fetch(List.of(), 1, 30_000, lease);
            await().until(() -> memory.waits() > 0 || fetch.isDone());

            assertThat(memory.usedBytes()).isEqualTo(other.heldBytes());

            other.close();
            var received = new ArrayList<>(TestShareMember.recordsOf(fetch.join()));
            await().until(
                            () -> {
                                lease.release();
                                var response = member.fetch(List.of(), 100, 1_000, lease).get();
                                received.addAll(TestShareMember.recordsOf(response));
                                return received.size() >= 100;
                            });
            assertThat(received).extracting(Received::count).hasSize(100).containsOnly(1);
        }
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    @Tag("long")
    void closeAppliesAcknowledgementsInFlightAndPassesOtherRecordsToAWaitingMember() {
        create(
                "closing",
                1,
                Map.of("share.retry.backoff.ms", "0", "share.record.lock.duration.ms", "600000"));
        append("closing", 0, "a", "b");
        try (var first = join(1, "closing");
                var second = join(2, "closing")) {
            var held = first.receive(2);
            var woken = second.fetch(List.of(), 10, 30_000);
            second.session().wakeUp();
            assertThat(woken.join().deliveries()).isEmpty();
            assertThat(second.acknowledge(ACCEPT, held))
                    .containsOnly(ErrorReason.INVALID_RECORD_STATE);
            var waiting = second.fetch(List.of(), 10, 30_000);

            var last = first.fetch(List.of(held.getFirst().as(ACCEPT)), 10, 30_000);
            first.session().close(SessionEnd.FAILED).join();

            assertThat(last.join().acknowledgementErrors()).isEmpty();
            assertThat(TestShareMember.recordsOf(waiting.join()))
                    .containsExactly(new Received(held.getFirst().partition(), 1, 2, "b"));
            assertThatThrownBy(() -> first.fetch(List.of(), 1, 0).join())
                    .hasMessageContaining("closed");
        }
    }

    @Test
    @Tag("long")
    void backlogEndsAtAnOpenTransactionByDefault() {
        create("open", 1, Map.of());
        append("open", 0, "a");
        try (var member = join(1, "open");
                var transactions = client.transactions("open")) {
            assertThat(member.receive(1)).hasSize(1);
            transactions.run(
                    transaction -> {
                        transaction.send(ProducerRecord.ofUtf8("open", "b"));
                        configure("open", Map.of("share.isolation.level", "read_uncommitted"));
                        awaitBacklog("open", backlog -> backlog.endOffset() == 2);

                        client.admin()
                                .alterConfigs(
                                        new ConfigResource.Group("open"),
                                        Map.of(),
                                        List.of("share.isolation.level"));

                        awaitBacklog("open", backlog -> backlog.endOffset() == 1);
                    });
        }
    }

    /// Covers KAFKA-20742. <https://github.com/apache/kafka/pull/22714>
    @Test
    @Tag("long")
    void addedPartitionIsReadFromItsStart() {
        create("growing", 1, Map.of("share.auto.offset.reset", "latest"));
        append("growing", 0, "old");
        try (var member = join(1, "growing")) {
            assertThat(member.fetch(List.of(), 1, 0).join().deliveries()).isEmpty();
            await().until(() -> state("growing").nextOffset() == 1);

            client.admin().alterTopic("growing", new TopicChange(2, Map.of(), List.of()), false);
            cluster.awaitMetadataSync();
            append("growing", 1, "a", "b");

            assertThat(member.receive(2)).extracting(Received::value).containsExactly("a", "b");
        }
    }

    /// Covers KAFKA-17351. <https://github.com/apache/kafka/pull/19010>
    @Test
    @Tag("long")
    void releasedRecordThatCompactionRemovesIsFinished() {
        cluster.createTopic(
                "compacted",
                1,
                Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "100"));
        configure("compacted", Map.of("share.delivery.count.limit", "1000000"));
        append("compacted", 0, "old");
        try (var member = join(2, "compacted")) {
            var old = member.receive(1);
            append("compacted", 0, "new");
            assertThat(member.acknowledge(ACCEPT, member.receive(1))).isEmpty();
            assertThat(member.acknowledge(RELEASE, old)).isEmpty();

            await().until(
                            () -> {
                                var again =
                                        TestShareMember.recordsOf(
                                                member.fetch(List.of(), 1, 0).get());
                                assertThat(member.acknowledge(RELEASE, again)).isEmpty();
                                return state("compacted").startOffset() == 2;
                            });

            assertThat(state("compacted").totals().removed()).isOne();
            awaitBacklog("compacted", backlog -> backlog.lag() == 0);
        }
    }

    @Test
    @Tag("long")
    void deletedRecordsAreCountedAndLaterOnesDelivered() {
        create("deleted", 1, Map.of());
        append("deleted", 0, "a", "b", "c");
        try (var first = join(1, "deleted");
                var second = join(2, "deleted")) {
            assertThat(first.acknowledge(RELEASE, first.receive(3))).isEmpty();

            client.admin()
                    .deleteRecords(Map.of(new TopicPartition("deleted", 0), StartPosition.at(2)));
            awaitBacklog("deleted", backlog -> backlog.logStartOffset() == 2);

            assertThat(second.receive(1)).extracting(Received::value).containsExactly("c");
            assertThat(state("deleted").totals().removed()).isEqualTo(2);
        }
    }

    @Test
    @Tag("long")
    void resetBelowTheLogStartCountsNothingAsRemoved() {
        create("below", 1, Map.of());
        append("below", 0, "a", "b", "c");
        client.admin().deleteRecords(Map.of(new TopicPartition("below", 0), StartPosition.at(2)));

        client.admin()
                .shareGroups()
                .resetShareOffsets("below", Map.of(new TopicPartition("below", 0), 0L));

        assertThat(state("below").startOffset()).isEqualTo(2);
        try (var member = join(1, "below")) {
            assertThat(member.receive(1)).extracting(Received::value).containsExactly("c");
            assertThat(state("below").totals().removed()).isZero();
            assertThat(state("below").lastRemovalMs()).isZero();
        }
    }

    @Test
    @Tag("long")
    void abortedAndFilteredRecordsAreSkipped() {
        create("skipping", 1, Map.of("filter", "value.n > 0"));
        var producer =
                new TestTransactionalProducer(
                        cluster.node(1), cluster.channel(1), "skipping", CALLER);
        try (var member = join(3, "skipping")) {
            producer.write("skipping", 0, "{\"n\":1}");
            var _ = producer.end(false);
            append("skipping", 0, "{\"n\":0}", "{\"n\":2}", "{}", "not JSON");

            var records = member.receive(2);

            assertThat(records)
                    .extracting(Received::value)
                    .containsExactly("{\"n\":2}", "not JSON");
            assertThat(member.acknowledge(ACCEPT, records)).isEmpty();
            awaitBacklog("skipping", backlog -> backlog.lag() == 0);
        }
    }

    @Test
    @Tag("long")
    void resetsAndDeletesOffsetsThroughEveryNodeAndAuditsThat() {
        create("reset", 1, Map.of());
        append("reset", 0, "1", "2", "3");
        for (int node = 1; node <= 3; node++) {
            var admin = admin(node);
            var offsets =
                    List.of(
                            new ShareAdminService.StartOffset("absent", 0, 0),
                            new ShareAdminService.StartOffset("reset", 0, node - 1L));
            long lag = 4L - node;

            assertThat(admin.resetOffsets("reset", offsets, CALLER).join().errors())
                    .containsOnlyKeys(0);

            awaitBacklog(
                    "reset",
                    backlog -> backlog.lag() == lag && backlog.oldestTimestampMs().isPresent());
            try (var member = join(node, "reset")) {
                assertThat(member.receive(1))
                        .extracting(Received::value)
                        .containsExactly(Integer.toString(node));
                assertThatThrownBy(() -> admin.resetOffsets("reset", offsets, CALLER).join())
                        .hasMessageContaining("has members");
            }
            assertThat(admin.deleteOffsets("reset", List.of("reset"), CALLER).join()).isEmpty();
            assertThat(admin.describe("reset", false, CALLER).join().group().partitions())
                    .isEmpty();
        }
        client.admin().deleteGroup("reset");
        var request = ListAuditEventsRequest.getDefaultInstance();
        await().ignoreExceptions()
                .untilAsserted(
                        () ->
                                assertThat(client.admin().listAuditEvents(request).toString())
                                        .containsIgnoringCase("OFFSETS_RESET")
                                        .containsIgnoringCase("GROUP_DELETED"));
    }

    private static void create(String name, int partitions, Map<String, String> groupConfig) {
        cluster.createTopic(name, partitions);
        configure(name, groupConfig);
    }

    private static void configure(String group, Map<String, String> config) {
        if (!config.isEmpty()) {
            client.admin().alterConfigs(new ConfigResource.Group(group), config, List.of());
        }
        cluster.awaitMetadataSync();
    }

    private static TestShareMember join(int node, String name) {
        return new TestShareMember(cluster.node(node), name, name);
    }

    private static ShareAdminService admin(int node) {
        return TestShareMember.servicesOf(cluster.node(node)).admin();
    }

    private static ShareGroupSnapshot.PartitionState state(String group) {
        return admin(1).describe(group, false, CALLER).join().group().partitions().getFirst();
    }

    private static void awaitBacklog(String group, Predicate<ShareGroupDetails.Backlog> condition) {
        var _ =
                await().until(
                                () -> admin(1).describe(group, true, CALLER).get(),
                                details ->
                                        details.backlogs().values().stream().anyMatch(condition));
    }

    /// Appends one batch, in which all records have the same key.
    private static void append(String topic, int partition, String... values) {
        var request = AppendRequest.newBuilder().setPartition(partition);
        request.getTopicBuilder().setName(topic);
        for (var value : values) {
            request.getRecordsBuilder()
                    .addRecordsBuilder()
                    .setKey(ByteString.copyFromUtf8("key"))
                    .setValue(ByteString.copyFromUtf8(value));
        }
        ProduceServiceGrpc.newBlockingStub(cluster.channel(1)).append(request.build());
    }
}
