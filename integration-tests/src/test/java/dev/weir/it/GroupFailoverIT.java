// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.GroupMember;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/// Tests consumer groups while nodes and members are killed.
///
/// `-Dgroup.storms=50 -Dgroup.seed=7` runs more rounds in a different order; add
/// `-Djunit.jupiter.execution.timeout.mode=disabled` to lift the test timeout.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
class GroupFailoverIT {

    private static final int PARTITIONS = 12;

    private ProcessCluster cluster;
    private WeirClient client;

    @BeforeAll
    void startCluster(@TempDir Path directory) {
        cluster = ProcessCluster.start(directory, 3);
        client = cluster.connect();
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
    }

    @Test
    void noRecordOrCommitIsLostWhileNodesAndMembersAreKilled() throws InterruptedException {
        // Given members that consume from a continuous producer
        var storms = Integer.getInteger("group.storms", 1);
        var random = new Random(Long.getLong("group.seed", 1));
        cluster.createTopic(client, "storm", PARTITIONS);
        var sent = ConcurrentHashMap.<String>newKeySet();
        var isStopped = new AtomicBoolean();
        var producer = Thread.ofPlatform().start(() -> produce("storm", sent, isStopped));
        try (var _ = VerifiableWorkload.startInBackground(cluster, client);
                var members = new ConsumerGroupHarness(cluster.connection(), "stormy", "storm")) {
            var member = members.join();
            members.join();
            members.join();
            awaitCluster("every partition has an owner").until(() -> members.owned() == PARTITIONS);

            // When nodes are killed one after another, sometimes together with a member
            for (int i = 0; i < storms; i++) {
                int victim = 1 + random.nextInt(3);
                cluster.node(victim).kill();
                if (random.nextBoolean()) {
                    member.crash();
                    member = members.join();
                }
                awaitMore(members.seen(), 200);
                cluster.restart(victim);
                cluster.awaitInSync(client, "storm");
            }
            isStopped.set(true);
            producer.join();

            // Then
            awaitCluster("all acknowledged records are consumed")
                    .until(() -> members.seen().containsAll(sent));
            members.assertNoViolations();
        }
        assertThat(sent).hasSizeGreaterThan(200);
    }

    private static void awaitMore(Set<String> seen, int count) {
        int target = seen.size() + count;
        awaitCluster("%d more records".formatted(count)).until(() -> seen.size() >= target);
    }

    private void produce(String topic, Set<String> sent, AtomicBoolean isStopped) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; !isStopped.get(); i++) {
                var value = "v" + i;
                var bytes = value.getBytes(StandardCharsets.UTF_8);
                producer.send(
                        ProducerRecord.of(topic, bytes, bytes),
                        (receipt, _) -> {
                            if (receipt != null) {
                                sent.add(value);
                            }
                        });
                LockSupport.parkNanos(1_000_000);
            }
        }
    }

    @Test
    void forwardedMemberMovesToTheSuccessorOfAHungCoordinator() {
        cluster.createTopic(client, "hung", PARTITIONS);
        try (var first = new ConsumerGroupHarness(cluster.connection(), "hung", "hung")) {
            var member = first.join();
            awaitCluster("the group exists").until(() -> first.ownedBy(member) == PARTITIONS);
            var coordinator = cluster.node(client.admin().describeGroup("hung").getCoordinator());
            var viaOtherNode =
                    ConnectionConfig.of(cluster.node(coordinator.id() % 3 + 1).address())
                            .withRouting(LeaderRouting.VIA_BOOTSTRAP);
            try (var other = WeirClient.connect(viaOtherNode);
                    var forwarded = new ConsumerGroupHarness(viaOtherNode, "hung", "hung")) {
                forwarded.join();
                awaitCluster("both have joined").until(() -> forwarded.owned() > 0);
                member.crash();
                awaitCluster("one member remains").until(() -> forwarded.owned() == PARTITIONS);
                var memberId = other.admin().describeGroup("hung").getMembers(0).getMemberId();

                coordinator.pause();

                awaitCluster("the member reconnects before its session expires")
                        .untilAsserted(
                                () ->
                                        assertThat(
                                                        other.admin()
                                                                .describeGroup("hung")
                                                                .getMembersList())
                                                .filteredOn(GroupMember::getConnected)
                                                .extracting(GroupMember::getMemberId)
                                                .containsExactly(memberId));
            } finally {
                coordinator.resume();
            }
        }
        cluster.awaitInSync(client, "hung");
    }

    @Test
    void partitionsOfCrashedMemberAreReassignedPromptly() {
        cluster.createTopic(client, "moment", PARTITIONS);
        try (var members = new ConsumerGroupHarness(cluster.connection(), "momentary", "moment")) {
            var first = members.join();
            var second = members.join();
            awaitCluster("each member owns half of the partitions")
                    .until(
                            () ->
                                    members.ownedBy(first) == PARTITIONS / 2
                                            && members.ownedBy(second) == PARTITIONS / 2);

            first.crash();

            awaitCluster("the surviving member owns all partitions")
                    .until(() -> members.ownedBy(second) == PARTITIONS);
            members.assertNoViolations();
        }
    }
}
