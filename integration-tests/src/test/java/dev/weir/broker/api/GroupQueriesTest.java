// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.GroupListing;
import dev.weir.broker.BrokerNode;
import dev.weir.broker.TestCluster;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/// Tests that group queries have no side effects, and that they return complete results while
/// coordinators change.
@Timeout(120)
class GroupQueriesTest {

    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    @TempDir Path directory;

    @Test
    void queriesAboutUnknownGroupCreateNothing() {
        try (var node = TestCluster.singleNode(directory);
                var client = connect(node.node())) {
            var admin = client.admin();
            admin.createTopic(NewTopic.of("t", 1), false);

            assertUnknown(() -> admin.describeGroup("nobody"));
            assertUnknown(() -> admin.deleteGroup("nobody"));
            assertThat(admin.resetOffsets("nobody", List.of(PARTITION), StartPosition.LATEST, true))
                    .hasSize(1);
            assertThat(admin.listGroups().getGroupsList()).isEmpty();

            assertThat(admin.listTopics(true).getTopicsList()).hasSize(1);
        }
    }

    private static void assertUnknown(Runnable request) {
        assertThatThrownBy(request::run)
                .isInstanceOfSatisfying(
                        ClientException.Rejected.class,
                        e -> assertThat(e.reason()).isEqualTo("UNKNOWN_GROUP"));
    }

    @Test
    @Tag("long")
    void listIncludesEveryGroupWhileCoordinatorsChange() {
        try (var cluster = TestCluster.ofThree(directory);
                var client = connect(cluster.node(1))) {
            // Given groups in nearly every partition of the offsets topic
            var admin = client.admin();
            admin.createTopic(NewTopic.of("t", 1), false);
            var names = IntStream.range(0, 60).mapToObj("group-%02d"::formatted).toList();
            names.forEach(name -> admin.alterGroupOffsets(name, Map.of(PARTITION, 0L)));

            // When two nodes take over the groups of the third
            var isStopped = new AtomicBoolean();
            var lists =
                    CompletableFuture.supplyAsync(
                            () -> {
                                int count = 0;
                                while (!isStopped.get()) {
                                    assertThat(admin.listGroups().getGroupsList())
                                            .extracting(GroupListing::getGroup)
                                            .isEqualTo(names);
                                    count++;
                                }
                                return count;
                            },
                            task -> Thread.ofPlatform().start(task));
            cluster.stop(3);
            isStopped.set(true);

            // Then
            assertThat(lists.join()).isPositive();

            // And each group can be described and deleted through its current coordinator
            assertThat(names)
                    .allSatisfy(
                            name ->
                                    assertThat(admin.describeGroup(name).getPartitionsList())
                                            .extracting(each -> AdminResults.committedOffset(each))
                                            .containsExactly(OptionalLong.of(0)));
            names.forEach(admin::deleteGroup);
            assertThat(admin.listGroups().getGroupsList()).isEmpty();
        }
    }

    private static WeirClient connect(BrokerNode node) {
        return WeirClient.connect("127.0.0.1:" + node.port());
    }
}
