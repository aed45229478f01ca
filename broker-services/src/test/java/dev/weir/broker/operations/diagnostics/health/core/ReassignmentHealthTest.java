// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Counts;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Status;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests the cluster's health report, and the check whether a node can be stopped safely
/// ([SafeToStopResult]), during reassignments, decommissions and upgrades. The cluster has three
/// quorum voters and one observer, node 4.
class ReassignmentHealthTest {

    private final ClusterFactsBuilder cluster = new ClusterFactsBuilder();

    ReassignmentHealthTest() {
        cluster.addObserver();
    }

    private ClusterHealth health() {
        return HealthEvaluator.evaluate(cluster.build());
    }

    private void reassignFrom3To4() {
        cluster.target = List.of(1, 2, 4);
        cluster.added = List.of(4);
    }

    private ClusterFinding finding(HealthCode code) {
        return health().findings().stream()
                .filter(each -> each.code() == code)
                .findFirst()
                .orElseThrow();
    }

    private ClusterNotice notice(HealthCode code) {
        assertThat(health().status()).isEqualTo(Status.HEALTHY);
        return health().notices().stream()
                .filter(each -> each.code() == code)
                .findFirst()
                .orElseThrow();
    }

    /// Partitions that are being reassigned count as under-replicated:
    /// <https://github.com/apache/kafka/pull/7361>
    @Test
    void runningReassignmentIsHealthyAndNotUnderReplicated() {
        reassignFrom3To4();

        assertThat(notice(HealthCode.REASSIGNMENTS_RUNNING).title())
                .isEqualTo("1 partition is being reassigned");
        assertThat(health().isReady()).isTrue();
        assertThat(health().detail()).contains("no partition is under-replicated");
        assertThat(health().counts()).contains(new Counts(0, 0, 0, 0, 1, 0));
    }

    @Test
    void reportsOriginalReplicaThatFallsBehindDuringReassignment() {
        reassignFrom3To4();
        cluster.isr = List.of(1, 3);

        assertThat(finding(HealthCode.PARTITIONS_UNDER_REPLICATED).title())
                .isEqualTo("t-0 has 2 of 3 replicas in sync");
        assertThat(health().isReady()).isFalse();
        assertThat(health().counts()).contains(new Counts(0, 0, 1, 0, 1, 0));
    }

    @Test
    void reportsReassignmentToDeadNodeAsBlocked() {
        reassignFrom3To4();
        cluster.down(4, 5_000);

        var finding = finding(HealthCode.REASSIGNMENTS_BLOCKED);
        assertThat(finding.title()).isEqualTo("The reassignment of t-0 is blocked");
        assertThat(finding.detail())
                .startsWith("The target node 4 is down. Start node 4;")
                .contains("--cancel");
        assertThat(health().counts()).contains(new Counts(0, 0, 0, 1, 1, 1));
        assertThat(health().notices()).isEmpty();
    }

    @Test
    void reportsReassignmentFromCorruptLeaderAsBlocked() {
        reassignFrom3To4();
        cluster.isLeaderCorrupt = true;

        assertThat(finding(HealthCode.REASSIGNMENTS_BLOCKED).detail())
                .startsWith("The leader, node 1, has corrupt records")
                .contains("weir topic salvage");
    }

    @Test
    void reportsRemovalOfReplicasFromCorruptPartitionAsBlocked() {
        cluster.target = List.of(1);
        cluster.isLeaderCorrupt = true;

        assertThat(finding(HealthCode.REASSIGNMENTS_BLOCKED).detail())
                .startsWith("The leader, node 1, has corrupt records");
    }

    @Test
    void reportsReassignmentWithoutLeaderAsBlocked() {
        reassignFrom3To4();
        cluster.partitionLeader = OptionalInt.empty();

        assertThat(finding(HealthCode.REASSIGNMENTS_BLOCKED).detail())
                .startsWith("There is no leader to copy from.");
    }

    @Test
    void reportsReassignmentThatWouldLeaveTooFewInSyncReplicasAsBlocked() {
        cluster.target = List.of(1, 2);
        cluster.down(2, 5_000);

        assertThat(finding(HealthCode.REASSIGNMENTS_BLOCKED).detail())
                .startsWith(
                        "Too few target replicas are in sync without node 2. Bring node 2 back;");
    }

    @Test
    void derivesMinInsyncReplicasFromEachPartitionsOwnReplicationFactor() {
        var directories = List.of(new UUID(2, 1), new UUID(2, 2), new UUID(2, 3));
        cluster.extraRecords.add(
                new PartitionCreated(
                        ClusterFactsBuilder.PARTITION.topicId(),
                        1,
                        PartitionState.builder(List.of(1, 2, 3), directories)
                                .isr(List.of(1))
                                .build()));
        cluster.replicas = List.of(1);
        cluster.isr = List.of(1);

        assertThat(finding(HealthCode.PARTITIONS_UNDER_MIN_ISR).title())
                .isEqualTo("t-1 rejects writes with acks=all");
    }

    @Test
    void allowsStoppingSourceOrTargetOfHealthyReassignment() {
        reassignFrom3To4();

        assertThat(SafeToStopResult.of(3, cluster.build()))
                .isEqualTo(new SafeToStopResult(true, ""));
        assertThat(SafeToStopResult.of(4, cluster.build()))
                .isEqualTo(
                        new SafeToStopResult(
                                true,
                                "the reassignment of 1 partition to this node pauses until it"
                                        + " returns"));
    }

    @Test
    void doesNotCountNewReplicaAsSubstituteUntilItIsInSync() {
        reassignFrom3To4();
        cluster.isr = List.of(1, 3);
        assertThat(SafeToStopResult.of(3, cluster.build()).safeToStop()).isFalse();

        cluster.isr = List.of(1, 3, 4);
        assertThat(SafeToStopResult.of(3, cluster.build()).safeToStop()).isTrue();
    }

    @Test
    void protectsOnlyReplicaWhileItIsBeingCopied() {
        cluster.replicas = List.of(1);
        cluster.isr = List.of(1);
        cluster.target = List.of(1, 2, 3);
        cluster.added = List.of(2, 3);
        assertThat(SafeToStopResult.of(1, cluster.build()))
                .isEqualTo(
                        new SafeToStopResult(
                                false,
                                "t-0 needs it until nodes 2 and 3 have caught up: writes require 1"
                                        + " of its 3 replicas"));

        cluster.isr = List.of(1, 2);
        assertThat(SafeToStopResult.of(1, cluster.build()))
                .isEqualTo(new SafeToStopResult(true, ""));
    }

    @Test
    void stoppedDecommissionedNodeIsNoOutage() {
        cluster.membership(4, BrokerMembership.DECOMMISSIONED);
        assertThat(notice(HealthCode.NODE_DECOMMISSIONED).title())
                .isEqualTo("Node 4 is decommissioned and can be switched off");

        cluster.node(4).responds = false;
        assertThat(health().status()).as("before it is fenced").isEqualTo(Status.HEALTHY);

        cluster.down(4, 5_000);
        assertThat(health().status()).isEqualTo(Status.HEALTHY);
        assertThat(health().counts()).contains(new Counts(0, 0, 0, 0, 0, 0));
        assertThat(health().notices()).isEmpty();
    }

    @Test
    void advisesRepeatingDecommissionUnlessAllReplicasAreBeingReassigned() {
        cluster.membership(4, BrokerMembership.DECOMMISSIONING);
        assertThat(notice(HealthCode.DECOMMISSION_UNFINISHED).detail())
                .contains("no replicas left", "run 'weir cluster decommission 4' again");

        cluster.membership(4, BrokerMembership.ACTIVE);
        cluster.membership(3, BrokerMembership.DECOMMISSIONING);
        assertThat(notice(HealthCode.DECOMMISSION_UNFINISHED).detail())
                .contains("No reassignment removes its replicas of 1 partition");

        reassignFrom3To4();
        assertThat(notice(HealthCode.NODE_DECOMMISSIONING).title())
                .isEqualTo("Node 3 is being decommissioned");
    }

    @Test
    void namesSingleReplicaTopicsOnlyIfThreeNodesCanHoldReplicas() {
        cluster.replicas = List.of(1);
        cluster.isr = List.of(1);
        assertThat(notice(HealthCode.SINGLE_REPLICA_TOPICS).command())
                .isEqualTo("weir topic alter t --replication-factor 3");

        cluster.membership(3, BrokerMembership.DECOMMISSIONING);
        cluster.membership(4, BrokerMembership.DECOMMISSIONING);
        assertThat(health().notices())
                .extracting(ClusterNotice::code)
                .doesNotContain(HealthCode.SINGLE_REPLICA_TOPICS);
    }

    @Test
    void suggestsFinalizingOnlyWhenEveryNodeSupportsAHigherLevel() {
        int higher = FeatureLevels.MAX_WEIR_VERSION_LEVEL;
        List.of(1, 2, 3).forEach(id -> cluster.node(id).maxFeatureLevel = higher);
        assertThat(health().notices()).isEmpty();

        cluster.node(4).maxFeatureLevel = higher;
        assertThat(notice(HealthCode.UPGRADE_NOT_FINALIZED).command())
                .isEqualTo("weir cluster upgrade --finalize");
    }
}
