// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests the cluster health report for a caller who may not see some topics or groups. The report
/// must omit their names, but show the same overall status as for any other caller.
class HealthVisibilityTest {
    private static final Visibility NO_TOPICS = new Visibility(_ -> false, _ -> true);
    private static final Visibility NO_GROUPS = new Visibility(_ -> true, _ -> false);
    private static final String TOPIC = "(?s).*(\\bt\\b|billing).*";

    private final ClusterFactsBuilder cluster = new ClusterFactsBuilder();

    /// Asserts that a finding names topic `t` or group `billing` only if they are visible.
    private ClusterFinding withheld(HealthCode code, Visibility visibility) {
        cluster.visibility = Visibility.ALL;
        var full = HealthEvaluator.evaluate(cluster.build());
        cluster.visibility = visibility;
        var health = HealthEvaluator.evaluate(cluster.build());

        assertThat(full.toString()).matches(TOPIC);
        assertThat(health.toString()).doesNotMatch(TOPIC);
        assertThat(health.status()).isEqualTo(full.status());
        assertThat(health.isReady()).isEqualTo(full.isReady());
        assertThat(health.findings()).hasSameSizeAs(full.findings());
        return health.findings().stream()
                .filter(each -> each.code() == code)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void offlineHiddenPartitionIsOnlyCounted() {
        cluster.partitionLeader = OptionalInt.empty();

        assertThat(withheld(HealthCode.PARTITIONS_OFFLINE, NO_TOPICS).title())
                .isEqualTo("1 partition has no leader");
    }

    @Test
    void hiddenPartitionWithTooFewReplicasInSyncIsOnlyCounted() {
        cluster.isr = List.of(1, 2);
        assertThat(withheld(HealthCode.PARTITIONS_UNDER_REPLICATED, NO_TOPICS).title())
                .isEqualTo("1 partition is under-replicated");

        cluster.isr = List.of(1);
        assertThat(withheld(HealthCode.PARTITIONS_UNDER_MIN_ISR, NO_TOPICS).detail())
                .doesNotContain("min.insync.replicas");
    }

    @Test
    void nodeThatAHiddenPartitionNeedsIsNotSafeToStop() {
        cluster.isr = List.of(1, 2);
        cluster.visibility = NO_TOPICS;

        assertThat(SafeToStopResult.of(2, cluster.build()))
                .isEqualTo(new SafeToStopResult(false, "a hidden partition needs it"));
    }

    @Test
    void faultyReplicaOfHiddenTopicIsNotNamed() {
        cluster.node(2)
                .faults
                .add(
                        new ReplicaFault(
                                ReplicaFault.Kind.OFFLINE,
                                1,
                                ClusterFactsBuilder.PARTITION,
                                9_000));

        assertThat(withheld(HealthCode.REPLICAS_OFFLINE, NO_TOPICS).title())
                .isEqualTo("Node 2 cannot use its replica of a hidden partition");
    }

    @Test
    void blockedReassignmentOfHiddenTopicIsNotNamed() {
        cluster.addObserver();
        cluster.added = List.of(4);
        cluster.target = List.of(1, 2, 4);
        cluster.down(4, 5_000);

        assertThat(withheld(HealthCode.REASSIGNMENTS_BLOCKED, NO_TOPICS).command()).isEmpty();
    }

    @Test
    void lagIsWithheldIfTheGroupOrItsTopicIsHidden() {
        cluster.group("billing", 1, true, 3_600_000, 0);

        assertThat(withheld(HealthCode.GROUP_LAGGING, NO_TOPICS))
                .isEqualTo(withheld(HealthCode.GROUP_LAGGING, NO_GROUPS));
    }

    @Test
    void divergedMetadataDoesNotListHiddenTopics() {
        var message =
                "the logs have diverged. Topics only on node 1: a, t and 2 more. Topics only on"
                        + " node 2: none";
        cluster.node(1)
                .problems
                .add(
                        new NodeProblem(
                                HealthCode.METADATA_DIVERGED, Severity.BROKEN, message, "See"));

        assertThat(
                        withheld(
                                        HealthCode.METADATA_DIVERGED,
                                        new Visibility(name -> !name.equals("t"), _ -> true))
                                .title())
                .isEqualTo("Node 1: the metadata logs have diverged");
    }

    @Test
    void problemOfAnUnknownKindIsWithheldWhateverItsWording() {
        cluster.node(1)
                .problems
                .add(new NodeProblem(HealthCode.OTHER, Severity.DEGRADED, "t is odd", "See"));

        assertThat(withheld(HealthCode.OTHER, NO_TOPICS).title()).contains("all topics");
    }

    @Test
    void hiddenTopicWithOneReplicaGetsNoNotice() {
        cluster.replicas = List.of(1);
        cluster.isr = List.of(1);
        assertThat(HealthEvaluator.evaluate(cluster.build()).notices()).hasSize(1);

        cluster.visibility = NO_TOPICS;

        assertThat(HealthEvaluator.evaluate(cluster.build()).notices()).isEmpty();
    }
}
