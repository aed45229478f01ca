// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests [StopRisk], which reports what would become unavailable if a second node failed while one
/// node is stopped. The test cluster has three voters and one partition.
class StopRiskTest {
    private final ClusterFactsBuilder cluster = new ClusterFactsBuilder();

    @Test
    void stopThatLeavesExactlyTheMinimumIsAllowedAndNamesTheRisk() {
        var facts = cluster.build();

        assertThat(SafeToStopResult.of(3, facts).safeToStop()).isTrue();
        assertThat(StopRisk.of(3, facts).describe())
                .isEqualTo("writes to up to 1 partition and the metadata quorum");
    }

    @Test
    void partitionsWhoseIsrLacksTheNodeAreNotCounted() {
        cluster.isr = List.of(1, 2);

        assertThat(StopRisk.of(3, cluster.build())).isEqualTo(new StopRisk(0, true));
    }

    @Test
    void auditLogWithTwoReplicasPreventsAStopOnlyOfItsLastInSyncReplica() {
        cluster.replicas = List.of(1, 2);
        cluster.isr = List.of(1, 2);
        assertThat(SafeToStopResult.of(1, cluster.build()).safeToStop()).isFalse();

        cluster.topicName = "__weir_audit";
        assertThat(SafeToStopResult.of(1, cluster.build()).safeToStop()).isTrue();

        cluster.isr = List.of(1);
        assertThat(SafeToStopResult.of(1, cluster.build()).safeToStop()).isFalse();
    }

    @Test
    void nodeWithoutReplicasOrVoteHasNoRisk() {
        assertThat(StopRisk.of(4, cluster.build()).describe()).isEmpty();
    }
}
