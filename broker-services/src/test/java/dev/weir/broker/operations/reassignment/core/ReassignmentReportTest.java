// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import static dev.weir.broker.operations.reassignment.core.ClusterModel.GB;
import static dev.weir.broker.operations.reassignment.core.ClusterModel.MB;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.weir.broker.operations.reassignment.core.ReassignmentReport.Entry;
import dev.weir.broker.operations.reassignment.core.ReassignmentReport.State;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests the progress reports for partition reassignments and node decommissions, including the
/// reasons that they give for a delay, such as a full disk.
class ReassignmentReportTest {
    private final ClusterModel cluster = ClusterModel.ofNodes(4).topic("t", 10 * GB, "123 123");
    private final TopicIdPartition first = cluster.id("t", 0);
    private final TopicIdPartition second = cluster.id("t", 1);

    private ReassignmentReport report() {
        return ReassignmentReport.of(cluster.usage(), _ -> true);
    }

    private void assertBlocked(String waitingFor) {
        assertThat(report().partitions())
                .extracting(Entry::state, Entry::waitingFor)
                .containsExactly(tuple(State.BLOCKED, waitingFor));
        assertThat(report().remainingMs()).isEmpty();
    }

    private DecommissionStatus decommission(int node) {
        var usage = cluster.leaving(node).usage();
        return DecommissionStatus.of(
                DecommissionStatus.Stage.REASSIGNING,
                usage,
                node,
                ReassignmentPlanner.decommission(usage, node),
                List.of());
    }

    @Test
    void listsRunningBeforeQueuedReassignmentsWithTheirProgress() {
        cluster.queued(first, "124").copying(second, "124", 4 * GB, false);

        assertThat(report().partitions())
                .extracting(Entry::id, Entry::state, Entry::copiedBytes, Entry::waitingFor)
                .containsExactly(
                        tuple(second, State.COPYING, 4 * GB, "node 4 to catch up"),
                        tuple(first, State.QUEUED, 0L, "earlier reassignments to node 4"));
        assertThat(report().totalBytes()).isEqualTo(20 * GB);
        assertThat(report().remainingMs()).hasValue(160_000);
    }

    @Test
    void saysHowLongATargetHasBeenDown() {
        cluster.copying(first, "124", GB, false).down(4, 120_000);

        assertBlocked("node 4, which has been down for 2 min");
    }

    @Test
    void reportsAFullDiskOfTheTarget() {
        cluster.copying(first, "124", GB, true);

        assertBlocked("free disk space on node 4");
    }

    @Test
    void namesTheRemainingReplicaThatPreventsCompletion() {
        cluster.queued(first, "12").down(2, 5_000);

        assertBlocked(
                "node 2, which has been down for 5 s (target replicas in sync: 1 of 2 required)");
    }

    @Test
    void estimateSharesTheThrottleWithOtherCopiesAndIgnoresTheirWrites() {
        cluster.copying(first, "124", GB, false)
                .copying(second, "124", GB, false)
                .writeRate(second, 200 * MB);

        var report = ReassignmentReport.of(cluster.usage(), first::equals);

        assertThat(report.partitions()).hasSize(1);
        assertThat(report.remainingMs()).hasValue(180_000);
    }

    @Test
    void decommissionReportsRemainingWork() {
        cluster.copying(first, "423", GB, false).queued(second, "423");

        var status = decommission(1);

        assertThat(status.remainingReplicas()).isEqualTo(2);
        assertThat(status.remainingLeaderships()).isEqualTo(2);
        assertThat(status.progress().copiedBytes()).isEqualTo(GB);
        assertThat(status.waitingFor()).isEqualTo("node 4 to catch up");
        assertThat(status.isBlocked()).isFalse();
    }

    @Test
    void decommissionOfADeadNodeNamesThePartitionsWithTheirOnlyCopyThere() {
        cluster.topic("single", GB, "1 2 1").down(1, 600_000);

        var status = decommission(1);

        assertThat(status.isBlocked()).isTrue();
        assertThat(status.waitingFor())
                .startsWith(
                        "node 1, which has been down for 10 min and has the only complete copy of"
                                + " single-0 and single-2;");
    }

    @Test
    void startedDecommissionWaitsForDiskSpace() {
        cluster.freeBytes(4, 25 * GB);

        var status = decommission(1);

        assertThat(status.plan().partitions()).hasSize(1);
        assertThat(status.isBlocked()).isTrue();
        assertThat(status.waitingFor()).startsWith("disk space: node 4 would receive 20 GB");
    }

    @Test
    void startedDecommissionWaitsForANodeIfTooFewRemain() {
        cluster.leaving(4);

        assertThat(decommission(1).waitingFor())
                .startsWith("a node that can take a replica of t-0 and t-1");
    }
}
