// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Status;
import dev.weir.broker.operations.diagnostics.health.core.FaultTolerance.Impact;
import dev.weir.metadata.record.BrokerMembership;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests what the health report says about the cluster's ability to survive the loss of a node or a
/// rack, including the commands that the report recommends.
class FaultToleranceTest {
    private static final Impact SURVIVES = new Impact(true, 0);

    private final ClusterFactsBuilder cluster = new ClusterFactsBuilder();

    private ClusterHealth health() {
        return HealthEvaluator.evaluate(cluster.build());
    }

    private FaultTolerance tolerance() {
        return health().faultTolerance().orElseThrow();
    }

    private void layout(String racks, List<Integer> voters, List<Integer> replicas) {
        cluster.racks(racks);
        cluster.voterIds = voters;
        cluster.replicas = replicas;
        cluster.isr = replicas;
    }

    private void assertHealthyWith(HealthCode... notices) {
        var health = health();
        assertThat(health.status()).isEqualTo(Status.HEALTHY);
        assertThat(health.isReady()).isTrue();
        assertThat(health.notices()).extracting(ClusterNotice::code).containsExactly(notices);
    }

    @Test
    void spreadVotersAndReplicasSurviveANodeAndARack() {
        layout("aabbcc", List.of(1, 3, 5), List.of(1, 4, 6));

        assertHealthyWith();
        assertThat(tolerance().nodeLoss()).isEqualTo(SURVIVES);
        assertThat(tolerance().rackLoss()).contains(SURVIVES);
        assertThat(tolerance().commands()).isEmpty();
    }

    @Test
    void twoVotersInOneRackNameOtherVoters() {
        layout("aabbcc", List.of(1, 2, 3), List.of(1, 4, 6));

        assertHealthyWith(HealthCode.QUORUM_NOT_FAULT_TOLERANT);
        assertThat(health().notices().getFirst().title()).isEqualTo("2 of 3 voters are in rack a");
        assertThat(tolerance().nodeLoss()).isEqualTo(SURVIVES);
        assertThat(tolerance().rackLoss()).contains(new Impact(false, 0));
        assertThat(tolerance().commands()).containsExactly("weir cluster voters 1,3,5");
    }

    @Test
    void twoReplicasInOneRackNameTheBalanceUntilItHasStarted() {
        layout("aabbcc", List.of(1, 3, 5), List.of(1, 3, 4));

        assertHealthyWith(HealthCode.REPLICAS_SHARE_RACK);
        assertThat(tolerance().rackLoss()).contains(new Impact(true, 1));
        assertThat(tolerance().commands()).containsExactly("weir cluster balance");

        cluster.target = List.of(1, 3, 5);
        cluster.added = List.of(5);
        assertHealthyWith(HealthCode.REASSIGNMENTS_RUNNING);
        assertThat(tolerance().rackLoss()).contains(new Impact(true, 1));
    }

    @Test
    void recommendsNothingThatNeedsARackThatIsDown() {
        layout("aabbc", List.of(1, 2, 3), List.of(1, 3, 4));
        cluster.down(5, 5_000);

        assertThat(tolerance().rackLoss()).contains(new Impact(false, 1));
        assertThat(tolerance().commands()).isEmpty();
    }

    @Test
    void threeNodesWithOneVoterAreNotReadyAndNameThreeVoters() {
        cluster.voterIds = List.of(1);

        var health = health();
        assertThat(health.status()).isEqualTo(Status.DEGRADED);
        assertThat(health.isReady()).isFalse();
        assertThat(health.findings())
                .extracting(ClusterFinding::code)
                .containsExactly(HealthCode.TOO_FEW_VOTERS);
        assertThat(health.findings().getFirst().detail()).contains("weir cluster voters 1,2,3");
        assertThat(tolerance().nodeLoss()).isEqualTo(new Impact(false, 0));
        assertThat(tolerance().commands()).containsExactly("weir cluster voters 1,2,3");
        assertThat(SafeToStopResult.of(1, cluster.build()).reason()).contains("only voter");
        assertThat(SafeToStopResult.of(2, cluster.build()))
                .isEqualTo(new SafeToStopResult(true, ""));
    }

    @Test
    void singleNodeIsHealthyAndReadyButDoesNotSurvive() {
        layout("-", List.of(1), List.of(1));

        assertHealthyWith();
        assertThat(tolerance().nodeLoss()).isEqualTo(new Impact(false, 1));
        assertThat(tolerance().rackLoss()).isEmpty();
        assertThat(tolerance().commands()).isEmpty();
    }

    @Test
    void clusterThatShrinksToTwoNodesNeedsNoThirdVoter() {
        layout("---", List.of(1, 2), List.of(1, 2));
        cluster.membership(3, BrokerMembership.DECOMMISSIONED);

        assertHealthyWith(HealthCode.NODE_DECOMMISSIONED);
        assertThat(tolerance().nodeLoss()).isEqualTo(new Impact(false, 1));
    }

    @Test
    void twoRacksAreHealthyAndHaveNoCommand() {
        layout("aabb", List.of(1, 2, 3), List.of(1, 2, 3));

        assertHealthyWith(HealthCode.TOO_FEW_RACKS);
        assertThat(tolerance().nodeLoss()).isEqualTo(SURVIVES);
        assertThat(tolerance().rackLoss()).contains(new Impact(false, 1));
        assertThat(tolerance().commands()).isEmpty();
    }

    @Test
    void oneRackHasNoNotice() {
        cluster.racks("aaa");

        assertHealthyWith();
        assertThat(tolerance().rackLoss()).contains(new Impact(false, 1));
    }

    @Test
    void rackLossIsUnknownIfANodeHasNoRack() {
        cluster.racks("ab-");

        assertHealthyWith(HealthCode.NODES_WITHOUT_RACK);
        assertThat(tolerance().rackLoss()).isEmpty();
    }

    @Test
    void topicsWithOneOrTwoReplicasAreHealthyAndNameTheReplicationFactor() {
        layout("---", List.of(1, 2, 3), List.of(1));
        assertHealthyWith(HealthCode.SINGLE_REPLICA_TOPICS);
        assertThat(tolerance().nodeLoss()).isEqualTo(new Impact(true, 1));

        layout("---", List.of(1, 2, 3), List.of(1, 2));
        assertHealthyWith(HealthCode.TOPICS_WITHOUT_SPARE_REPLICA);
        assertThat(tolerance().nodeLoss()).isEqualTo(new Impact(true, 1));
        assertThat(tolerance().commands())
                .containsExactly("weir topic alter t --replication-factor 3");
    }

    @Test
    void minimumThatNoPlacementCanKeepNamesTheSettingInsteadOfTheBalance() {
        layout("aabbcc", List.of(1, 3, 5), List.of(1, 2, 3, 5));

        assertHealthyWith(HealthCode.TOPICS_WITHOUT_SPARE_REPLICA);
        assertThat(tolerance().commands())
                .containsExactly("weir topic alter t --config min.insync.replicas=2");
    }

    @Test
    void doesNotCountOnANodeThatIsDownOrDoesNotRespond() {
        cluster.node(3).responds = false;
        assertThat(tolerance().nodeLoss()).isEqualTo(new Impact(false, 1));

        cluster.down(3, 5_000);
        assertThat(tolerance().nodeLoss()).isEqualTo(new Impact(false, 1));
        assertThat(tolerance().commands()).isEmpty();
    }

    @Test
    void isUnknownWithoutCurrentMetadata() {
        cluster.controllerAheadBy = 1;

        assertThat(health().faultTolerance()).isEmpty();
    }

    @Test
    void hiddenTopicIsOnlyCounted() {
        layout("aabbcc", List.of(1, 3, 5), List.of(1, 2));
        assertHealthyWith(HealthCode.TOPICS_WITHOUT_SPARE_REPLICA, HealthCode.REPLICAS_SHARE_RACK);

        cluster.visibility = new Visibility(_ -> false, _ -> true);

        assertHealthyWith();
        assertThat(tolerance().nodeLoss()).isEqualTo(new Impact(true, 1));
        assertThat(tolerance().commands()).isEmpty();
    }
}
