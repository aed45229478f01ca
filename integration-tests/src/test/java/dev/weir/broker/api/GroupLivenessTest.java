// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.GroupMember;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.Output;
import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ReceiveStart;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.LeaderRouting;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.TcpProxy;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Tests which silent or slow members a node removes from their groups. The gRPC library of a
/// silent stub still answers pings, as a proxy does. Each group has a topic of the same name.
@Tag("services")
@Timeout(90)
class GroupLivenessTest {

    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(12);
    private static final JoinRequest HEARTBEAT =
            JoinRequest.newBuilder().setHeartbeat(true).build();

    private static TestCluster cluster;
    private static WeirClient client;

    @BeforeAll
    static void startCluster(@TempDir Path directory) {
        cluster =
                TestCluster.ofThree(
                        directory,
                        Map.of(
                                "group.session.timeout.ms",
                                Long.toString(SESSION_TIMEOUT.toMillis()),
                                "stream.idle.ms",
                                "2000"));
        client = WeirClient.connect(cluster.bootstrap());
    }

    @AfterAll
    static void stopCluster() {
        client.close();
        cluster.close();
    }

    /// The members are static, so a mere disconnect would take another session timeout. Two of the
    /// three `Join` streams are forwarded.
    @Test
    void frozenMembersAreRemovedWithoutGracePeriod() throws Exception {
        createWithRecord("frozen");
        var consume =
                new TestConsumeStream(
                        cluster.channel(1), start("frozen").setInstanceId("stub").build());
        assertThat(consume.next()).isInstanceOf(ConsumeResponse.class);
        var joins = new ArrayList<TestGroupMember>();
        for (int id : cluster.runningIds()) {
            joins.add(
                    new TestGroupMember(
                            cluster.channel(id),
                            TestGroupMember.of("frozen", "frozen")
                                    .setInstanceId("join-" + id)
                                    .build()));
            joins.getLast().awaitPartitions(0);
        }
        var withoutHeartbeats =
                new TestGroupMember(
                        cluster.channel(2), TestGroupMember.of("frozen", "frozen").build());
        withoutHeartbeats.awaitPartitions(0);
        var worker =
                RecordedStream.open(ShareGroupServiceGrpc.newStub(cluster.channel(1))::receive);
        var queue = ReceiveStart.newBuilder().setGroup("frozen-queue").addTopics("frozen");
        worker.send(ReceiveRequest.newBuilder().setStart(queue).build());
        await("a delivery").until(() -> worker.next().getDeliveriesCount() > 0);
        long startNs = System.nanoTime();

        consume.heartbeat();
        joins.forEach(each -> each.send(HEARTBEAT));
        worker.send(ReceiveRequest.newBuilder().setHeartbeat(true).build());

        withoutHeartbeats.awaitPartitions(1);
        assertThat(consume.awaitEnd()).isEqualTo(ErrorReason.SESSION_TIMED_OUT);
        assertThat(joins)
                .extracting(TestGroupMember::awaitError)
                .containsOnly(ErrorReason.SESSION_TIMED_OUT);
        assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                .isBetween(
                        SESSION_TIMEOUT.minusSeconds(2),
                        SESSION_TIMEOUT.multipliedBy(3).dividedBy(2));
        assertThat(memberIds("frozen")).hasSize(1);
        assertThat(TestApiClient.rejection(worker.error()).reason())
                .isEqualTo(ErrorReason.SESSION_TIMED_OUT);
        await("the worker has left and released its record")
                .until(
                        () -> client.admin().shareGroups().describe("frozen-queue"),
                        group ->
                                group.getMembersCount() == 0
                                        && group.getPartitions(0).getAcquired() == 0);
    }

    /// Heartbeats stop when a consumer begins to close, so its last commit fails after a slow
    /// revocation callback: <https://github.com/quixio/quix-streams/issues/637>
    @Test
    void slowMembersCommitOnceAlsoWhileClosing() throws Exception {
        List.of("processed", "result", "java").forEach(GroupLivenessTest::createWithRecord);
        var streams = new ArrayList<TestConsumeStream>();
        for (var group : List.of("processed", "result")) {
            streams.add(
                    new TestConsumeStream(
                            cluster.channel(1),
                            start(group).setProcessingTimeoutMs(1_000).build()));
            streams.getLast().heartbeat();
        }
        var delivery = (ConsumeResponse) streams.getFirst().next();
        assertThat(streams.getLast().next()).isInstanceOf(ConsumeResponse.class);
        var slowListener =
                new ConsumerRebalanceListener() {
                    @Override
                    public void onPartitionsRevoked(Set<TopicPartition> partitions) {
                        sendHeartbeats(
                                SESSION_TIMEOUT,
                                () -> streams.forEach(TestConsumeStream::heartbeat));
                    }
                };
        var consumer = client.consumer(ConsumerConfig.of("java", "java"), slowListener);
        await("the record").until(() -> consumer.pollBatch(Duration.ofMillis(100)).isPresent());

        assertThat(consumer.close(SESSION_TIMEOUT)).isTrue();
        streams.getFirst().processed(delivery);
        var output = TestApiClient.topic("java");
        streams.getLast()
                .result(
                        1,
                        Output.newBuilder()
                                .setTopic(output)
                                .setRecords(TestApiClient.records("b"))
                                .build());

        for (var stream : streams) {
            stream.end();
        }
        for (var group : List.of("processed", "result", "java")) {
            await(group)
                    .until(
                            () ->
                                    client.admin()
                                                    .describeGroup(group)
                                                    .getPartitions(0)
                                                    .getCommittedOffset()
                                            == 1);
        }
        await("one output")
                .until(
                        () ->
                                new TestApiClient(cluster.channel(1))
                                                .readAll(output)
                                                .getRecordsCount()
                                        == 2);
    }

    @Test
    void heartbeatsDoNotExtendRebalanceTimeout() {
        cluster.createTopic("stubborn", 2);
        var join = TestGroupMember.of("stubborn", "stubborn").setRebalanceTimeoutMs(1_000).build();
        var stubborn = new TestGroupMember(cluster.channel(1), join, false);
        var id = stubborn.awaitPartitions(2).getMemberId();

        var next = new TestGroupMember(cluster.channel(2), join);
        await("the removal")
                .until(
                        () -> {
                            stubborn.send(HEARTBEAT);
                            return !memberIds("stubborn").contains(id);
                        });

        assertThat(stubborn.awaitError()).isEqualTo(ErrorReason.REBALANCE_TIMED_OUT);
        next.awaitPartitions(2);
    }

    @Test
    void javaConsumerIsRemovedWhenItsHeartbeatsStopAndThenRejoins(@TempDir Path directory) {
        try (var node =
                        TestCluster.singleNode(
                                directory, Map.of("group.session.timeout.ms", "12000"));
                var link = TcpProxy.to(node.node().port());
                var remote =
                        WeirClient.connect(
                                ConnectionConfig.of(link.address())
                                        .withRouting(LeaderRouting.VIA_BOOTSTRAP))) {
            var api = new TestApiClient(node.channel());
            api.append(api.createTopic("t", 1), TestApiClient.batch("a"));
            try (var consumer =
                    remote.consumer(
                            ConsumerConfig.builder("g")
                                    .topics("t")
                                    .groupInstanceId("i")
                                    .manualCommit()
                                    .build())) {
                await("the record")
                        .until(() -> consumer.pollBatch(Duration.ofMillis(100)).isPresent());

                link.holdAfter(0);
                await("the removal")
                        .until(
                                () ->
                                        node.node()
                                                .scrapeMetrics()
                                                .contains("reason=\"SESSION_TIMED_OUT\"} 1"));
                link.release();

                await("the uncommitted record")
                        .until(() -> consumer.pollBatch(Duration.ofMillis(100)).isPresent());
            }
        }
    }

    private static void sendHeartbeats(Duration duration, Runnable heartbeat) {
        long endNs = System.nanoTime() + duration.toNanos();
        await("the end of processing")
                .until(
                        () -> {
                            heartbeat.run();
                            return System.nanoTime() - endNs >= 0;
                        });
    }

    private static List<String> memberIds(String group) {
        return client.admin().describeGroup(group).getMembersList().stream()
                .map(GroupMember::getMemberId)
                .toList();
    }

    private static void createWithRecord(String topic) {
        cluster.createTopic(topic, 1);
        new TestApiClient(cluster.channel(1))
                .append(TestApiClient.topic(topic), TestApiClient.batch("a"));
    }

    private static ConsumeStart.Builder start(String topic) {
        return ConsumeStart.newBuilder()
                .setGroup(topic)
                .setSubscription(Subscription.newBuilder().addTopics(topic));
    }
}
