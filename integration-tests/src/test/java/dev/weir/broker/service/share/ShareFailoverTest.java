// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import static dev.weir.broker.TestTransactionalProducer.CALLER;
import static dev.weir.broker.service.group.share.core.Acknowledgement.Type.ACCEPT;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestShareMember;
import dev.weir.broker.TestShareMember.Received;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests share sessions while their coordinator and their partition's leader change.
@Tag("long")
class ShareFailoverTest {

    private static final String NAME = "jobs";

    @Test
    void locksSurviveAFailoverAndAnUncleanElectionRewindsTheGroup(@TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory);
                var client = WeirClient.connect(cluster.bootstrap())) {
            var admin = TestShareMember.servicesOf(cluster.node(1)).admin();
            var _ =
                    await().ignoreExceptions()
                            .until(
                                    () -> admin.resetOffsets(NAME, List.of(), CALLER).get(),
                                    result -> result.errors().isEmpty());
            int coordinator = admin.describe(NAME, false, CALLER).join().coordinator();
            int follower = coordinator % 3 + 1;
            int home = follower % 3 + 1;
            client.admin()
                    .createTopic(
                            new NewTopic(
                                    NAME,
                                    0,
                                    0,
                                    Map.of("min.insync.replicas", "1"),
                                    List.of(List.of(coordinator, follower))));
            client.admin()
                    .alterConfigs(
                            new ConfigResource.Group(NAME),
                            Map.of(
                                    "share.record.lock.duration.ms", "600000",
                                    "share.session.timeout.ms", "600000"),
                            List.of());
            cluster.awaitMetadataSync();
            produce(client, "accepted", "held");
            var member = new TestShareMember(cluster.node(home), NAME, NAME);
            assertThat(member.acknowledge(ACCEPT, member.receive(1))).isEmpty();
            var held = member.receive(1);

            cluster.stop(coordinator);
            produce(client, "lost-1", "lost-2");

            assertThat(member.receive(2))
                    .extracting(Received::value)
                    .containsExactly("lost-1", "lost-2");
            assertThat(member.acknowledge(ACCEPT, held)).isEmpty();

            cluster.stopWithoutTransfers(follower);
            cluster.start(coordinator);
            await("an unclean election")
                    .ignoreExceptions()
                    .until(() -> electUncleanly(client) == coordinator);
            produce(client, "new-1", "new-2", "new-3");

            assertThat(member.receive(3))
                    .extracting(Received::value)
                    .containsExactly("new-1", "new-2", "new-3");
            assertReplacedRecordIsNotCopied(cluster, home, client, held.getFirst().partition());

            // The returning leader has other records at these offsets, and in an earlier epoch.
            cluster.stopWithoutTransfers(coordinator);
            cluster.start(follower);
            await("a second unclean election")
                    .ignoreExceptions()
                    .until(() -> electUncleanly(client) == follower);

            assertThat(member.receive(2))
                    .extracting(Received::value)
                    .containsExactly("lost-1", "lost-2");
        }
    }

    @Test
    void acceptanceThatOutlastsItsTimeoutIsAppliedWhenTheCoordinatorReturns(
            @TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory);
                var client = WeirClient.connect(cluster.bootstrap())) {
            cluster.createTopic(NAME, 1);
            cluster.awaitMetadataSync();
            produce(client, "accepted", "next");
            var groups = client.admin().shareGroups();
            groups.resetShareOffsets(NAME, Map.of(new TopicPartition(NAME, 0), 0L));
            int coordinator = groups.describe(NAME).getCoordinator();
            int other = coordinator % 3 + 1;
            var member = new TestShareMember(cluster.node(other % 3 + 1), NAME, NAME);
            var held = member.receive(1);

            cluster.stopWithoutTransfers(coordinator, other);
            assertThat(member.acknowledge(ACCEPT, held)).isNotEmpty();
            cluster.start(coordinator, other);

            assertThat(member.receive(1)).extracting(Received::value).containsExactly("next");
            assertThat(groups.describe(NAME).getPartitions(0).getStartOffset()).isOne();
        }
    }

    private static void assertReplacedRecordIsNotCopied(
            TestCluster cluster, int nodeId, WeirClient client, TopicIdPartition partition) {
        client.admin()
                .createTopic(
                        new NewTopic(
                                "dead",
                                0,
                                0,
                                Map.of(ConfigKeys.DEAD_LETTER_ENABLE.name(), "true"),
                                List.of(List.of(nodeId))));
        client.admin()
                .alterConfigs(
                        new ConfigResource.Group(NAME),
                        Map.of(
                                GroupConfigKeys.DEAD_LETTER_TOPIC.name(),
                                "dead",
                                GroupConfigKeys.DEAD_LETTER_COPY_RECORD.name(),
                                "true"),
                        List.of());
        cluster.awaitMetadataSync();
        var outdated =
                new ShareTask.CopyDeadLetters(
                        NAME, 1, partition, 1, List.of(new ShareTask.DeadLetter(2, 1, "rejected")));

        var outcome =
                TestShareMember.servicesOf(cluster.node(nodeId))
                        .deadLetters()
                        .copy(outdated)
                        .join();

        assertThat(outcome.copied()).isEmpty();
        assertThat(outcome.failure()).contains("reading the source topic");
    }

    /// Requests an election, and returns the leader afterwards.
    private static int electUncleanly(WeirClient client) {
        client.admin().electLeaders(NAME, List.of(0), true);
        return client.admin().describeTopic(NAME).getTopic().getPartitions(0).getLeader();
    }

    private static void produce(WeirClient client, String... values) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (var value : values) {
                producer.send(ProducerRecord.ofUtf8(NAME, value)).join();
            }
        }
    }
}
