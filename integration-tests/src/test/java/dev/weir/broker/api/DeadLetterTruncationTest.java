// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// Tests the resending of dead letters while the two replicas of the dead-letter topic replace each
/// other as its leader. The third node stays up and serves the client.
@Tag("long")
class DeadLetterTruncationTest {

    private static final String GROUP = "workers";

    @AutoClose private TestCluster cluster;
    private int thirdNode;

    @Test
    void cleanElectionRepeatsNoLetterAndUncleanElectionsSkipNone(@TempDir Path directory) {
        cluster = TestCluster.ofThree(directory);
        var replicas = createGroup();
        int a = replicas.get(1);
        int b = replicas.get(0);
        thirdNode = 6 - a - b;
        appendLetters("common");
        var before = resendAndRead();

        cluster.stop(b);
        assertThat(resendAndRead()).contains("common").isEqualTo(before);
        appendLetters("a1");
        assertThat(resendAndRead()).contains("a1");
        appendLetters("a2", "a3");

        replaceLeader(a, b);
        appendLetters("b1", "b2");
        assertThat(resendAndRead()).contains("b1", "b2").doesNotContain("a2");

        // The log that returns has an older epoch, and extends beyond the stored offset.
        replaceLeader(b, a);
        assertThat(resendAndRead()).contains("a2", "a3");
    }

    /// Returns the replicas of the dead-letter topic, starting with its leader.
    private List<Integer> createGroup() {
        cluster.createTopic("jobs", 1);
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            var admin = client.admin();
            var created =
                    admin.createTopic(
                            new NewTopic("dead", 1, 2, Map.of("min.insync.replicas", "1")), false);
            admin.alterConfigs(
                    new ConfigResource.Group(GROUP),
                    Map.of("errors.deadletterqueue.topic.name", "dead"),
                    List.of());
            cluster.awaitMetadataSync();
            admin.shareGroups().resetShareOffsets(GROUP, Map.of(new TopicPartition("jobs", 0), 0L));
            return created.getTopic().getPartitions(0).getReplicasList();
        }
    }

    private void replaceLeader(int leader, int next) {
        cluster.stopWithoutTransfers(leader);
        cluster.start(next);
        try (var client = connect()) {
            await("the unclean election of node " + next)
                    .ignoreExceptionsInstanceOf(ClientException.class)
                    .until(
                            () -> {
                                client.admin().electLeaders("dead", List.of(), true);
                                var topic = client.admin().describeTopic("dead").getTopic();
                                return AdminResults.leader(topic.getPartitions(0))
                                        .equals(OptionalInt.of(next));
                            });
        }
    }

    private void appendLetters(String... values) {
        try (var client = connect()) {
            for (var value : values) {
                DeadLettersTest.append(
                        client, "dead", null, value, DeadLettersTest.origin(GROUP, "jobs"));
            }
        }
    }

    /// Resends all letters, and returns the values in the source topic.
    private List<String> resendAndRead() {
        try (var client = connect()) {
            await("the end of resending")
                    .ignoreExceptionsInstanceOf(ClientException.class)
                    .until(() -> DeadLettersTest.resend(client, GROUP, false).getDone());
        }
        var api = new TestApiClient(cluster.channel(thirdNode));
        var read =
                await("a read of the source topic")
                        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                        .until(() -> api.readAll(TestApiClient.topic("jobs")), _ -> true);
        return read.getRecordsList().stream().map(each -> each.getValue().toStringUtf8()).toList();
    }

    private WeirClient connect() {
        return WeirClient.connect(cluster.member(thirdNode).address());
    }
}
