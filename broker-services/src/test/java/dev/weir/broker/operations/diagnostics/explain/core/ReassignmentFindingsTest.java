// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.problem.core.HealthCode;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests `weir explain partition` for a partition that is being reassigned from node 3 to node 4.
class ReassignmentFindingsTest {

    private final PartitionScenario scenario = new PartitionScenario();

    ReassignmentFindingsTest() {
        scenario.target = List.of(1, 2, 4);
        scenario.added = List.of(4);
        scenario.sizeBytes = 33_000_000_000L;
    }

    /// Asserts the codes of the findings, and returns the last one.
    private Finding lastOf(HealthCode... codes) {
        var findings = PartitionFindings.of(scenario.facts());
        assertThat(findings).extracting(Finding::code).containsExactly(codes);
        return findings.getLast();
    }

    @Test
    void reportsProgressInsteadOfALaggingReplica() {
        scenario.replicaAt(4, PartitionScenario.LOG_START + 33, 60_000);

        assertThat(lastOf(HealthCode.HEALTHY, HealthCode.REASSIGNING).cause())
                .isEqualTo(
                        "the partition is being reassigned to node 4, about 12 GB of 33 GB copied;"
                                + " it waits for node 4 to catch up");
    }

    @Test
    void queuedReassignmentWaitsForOtherPartitions() {
        scenario.added = List.of();

        assertThat(lastOf(HealthCode.HEALTHY, HealthCode.REASSIGNING).cause())
                .endsWith(
                        "0 B of 33 GB copied; it waits for other partitions to finish copying to"
                                + " node 4");
    }

    @Test
    void stillReportsOriginalReplicaThatIsBehind() {
        scenario.isr = List.of(1, 3);
        scenario.replicaAt(2, 50, 60_000);
        scenario.replicaAt(4, 50, 60_000);

        assertThat(lastOf(HealthCode.REPLICA_CATCHING_UP, HealthCode.REASSIGNING).cause())
                .endsWith("nodes 2 and 4 to catch up");
    }

    @Test
    void reportsNewReplicaThatCannotReachTheLeader() {
        scenario.replicaWithoutSession(4, 60_000);

        assertThat(lastOf(HealthCode.REPLICA_WITHOUT_SESSION, HealthCode.REASSIGNING).cause())
                .doesNotContain("copied");
    }

    @Test
    void deadTargetBlocksEvenAQueuedReassignment() {
        scenario.added = List.of();
        scenario.fenced(4);

        var finding = lastOf(HealthCode.REASSIGNMENT_BLOCKED);
        assertThat(finding.cause()).endsWith("it is blocked, because the target node 4 is down");
        assertThat(finding.nodes()).containsExactly(4);
    }

    @Test
    void failedDiskOfTargetBlocksReassignment() {
        scenario.directoryFailed(4);

        assertThat(
                        lastOf(HealthCode.REPLICA_DIRECTORY_FAILED, HealthCode.REASSIGNMENT_BLOCKED)
                                .advice())
                .startsWith("repair the disk and restart node 4");
    }
}
