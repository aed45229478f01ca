// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;

/// Tests that a possible loss of records degrades the cluster's health until an operator
/// acknowledges it.
class LossHealthTest {

    private static final UUID TOPIC_ID = new UUID(7, 7);

    private final ClusterFactsBuilder cluster = new ClusterFactsBuilder();

    LossHealthTest() {
        var directories = List.of(new UUID(2, 1), new UUID(2, 2), new UUID(2, 3));
        var state =
                PartitionState.builder(List.of(1, 2, 3), directories)
                        .leaderEpoch(5)
                        .uncleanEpoch(4)
                        .build();
        cluster.extraRecords.add(new TopicCreated(TOPIC_ID, "secret"));
        cluster.extraRecords.add(new PartitionCreated(TOPIC_ID, 0, state));
        cluster.extraRecords.add(new PartitionCreated(TOPIC_ID, 1, state));
    }

    private ClusterHealth health() {
        return HealthEvaluator.evaluate(cluster.build());
    }

    @Test
    void partitionsShareOneFindingThatDoesNotBlockARollingRestart() {
        var health = health();

        assertThat(health.status()).isEqualTo(ClusterHealth.Status.DEGRADED);
        assertThat(health.isReady()).isTrue();
        assertThat(SafeToStopResult.of(2, cluster.build()).safeToStop()).isTrue();
        assertThat(health.findings())
                .extracting(ClusterFinding::code)
                .containsExactly(HealthCode.POSSIBLE_DATA_LOSS);
        var finding = health.findings().getFirst();
        assertThat(finding.actionRequired()).isTrue();
        assertThat(finding.title())
                .startsWith(
                        "2 partitions may have lost acknowledged records, secret-0 among them;");
    }

    /// Health is good while an alarm blocks requests until an operator clears it:
    /// <https://github.com/etcd-io/etcd/issues/11599>
    @Test
    void findingsSayWhatWaitsAndForWhichCommand() {
        assertThat(health().title()).startsWith("Some writes or reads may fail.");
        assertThat(health().findings().getFirst().detail())
                .contains("Kafka share consumers get no records")
                .endsWith("run 'weir cluster acknowledge-loss'.");

        cluster.isRecovered = true;
        var recovery = health().findings().getLast();
        assertThat(recovery.code()).isEqualTo(HealthCode.QUORUM_RECOVERED);
        assertThat(recovery.detail())
                .containsSubsequence(
                        "Kafka share consumers get no records",
                        "local log start",
                        "deletes no objects",
                        "restore remote.storage.url",
                        "'weir cluster acknowledge-loss --quorum-recovery'");
        // 'weir cluster health' prints only the titles.
        assertThat(health().findings())
                .extracting(ClusterFinding::title)
                .hasSize(2)
                .allSatisfy(
                        title ->
                                assertThat(title)
                                        .containsSubsequence(
                                                "Kafka share consumers",
                                                "wait",
                                                "acknowledge-loss"));
        assertThat(health().isReady()).isTrue();
    }

    @Test
    void findingEndsWhenEveryPartitionIsAcknowledged() {
        cluster.extraRecords.add(new LossAcknowledged(TOPIC_ID, 0, 4));
        assertThat(health().findings().getFirst().title()).startsWith("Partition secret-1 ");

        cluster.extraRecords.add(new LossAcknowledged(TOPIC_ID, 1, 4));
        assertThat(health().status()).isEqualTo(ClusterHealth.Status.HEALTHY);
    }

    @Test
    void hiddenTopicIsOnlyCounted() {
        cluster.visibility = new Visibility(name -> name.equals("t"), _ -> true);

        assertThat(health().status()).isEqualTo(ClusterHealth.Status.DEGRADED);
        assertThat(health().findings().toString())
                .contains("2 partitions")
                .doesNotContain("secret");
    }
}
