// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.rejectionCode;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.ReportIncompleteLeader;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;

/// Tests the controller's response when a follower reports that the leader (node 1, epoch 5) lacks
/// committed records.
class IncompleteLeaderDemotionTest {

    private static ClusterImage image(PartitionState state) {
        var minimum =
                new ConfigSet(
                        new ConfigScope.Cluster(), ConfigKeys.MIN_INSYNC_REPLICAS.name(), "2");
        return withPartition(ControllerFixtures.live(3), state).with(List.of(minimum));
    }

    private static ReportIncompleteLeader report(int node, int leaderEpoch) {
        return new ReportIncompleteLeader(P0, node, incarnation(node), leaderEpoch, false);
    }

    private static ControllerDecision decide(ClusterImage image, ReportIncompleteLeader report) {
        return IncompleteLeaderDemotion.decide(report, allLive(image));
    }

    private static PartitionState after(ClusterImage image, ReportIncompleteLeader report) {
        return p0(image.with(accepted(decide(image, report)).records()));
    }

    @Test
    void removesLeaderFromIsrAndElectsReporter() {
        var state = after(image(partition(3, List.of(1, 2, 3), List.of())), report(3, 5));

        assertThat(state.leader()).hasValue(3);
        assertThat(state.leaderEpoch()).isEqualTo(6);
        assertThat(state.isr()).containsExactly(2, 3);
        assertThat(state.uncleanEpoch()).isZero();
    }

    @Test
    void electsElrReporterAndDropsOldLeader() {
        var state = after(image(partition(3, List.of(1), List.of(2, 3))), report(2, 5));

        assertThat(state.leader()).hasValue(2);
        assertThat(state.isr()).containsExactly(2);
        assertThat(state.elr()).containsExactly(3);
    }

    @Test
    void leaderWhoseLossIsUncertainStaysEligibleAndYieldsOnlyToALiveFollower() {
        var image = image(partition(3, List.of(1), List.of(2, 3)));
        var report = new ReportIncompleteLeader(P0, 2, incarnation(2), 5, true);

        var state = after(image, report);

        assertThat(state.leader()).hasValue(2);
        assertThat(state.elr()).containsExactly(1, 3);
        assertThat(
                        rejectionCode(
                                IncompleteLeaderDemotion.decide(
                                        report, ControllerFixtures.context(image, 1))))
                .isEqualTo(Code.INELIGIBLE_REPLICA);
    }

    @Test
    void demotesTwoStaleReplicasInSuccession() {
        var image = image(partition(3, List.of(1, 2, 3), List.of()));
        var second = image.with(accepted(decide(image, report(2, 5))).records());
        var third = after(second, report(3, p0(second).leaderEpoch()));

        assertThat(p0(second).leader()).hasValue(2);
        assertThat(third.leader()).hasValue(3);
        assertThat(third.isr()).containsExactly(3);
    }

    @Test
    void rejectsReporterOutsideIsrAndElr() {
        var image = image(partition(3, List.of(1, 2), List.of()));

        assertThat(rejectionCode(decide(image, report(3, 5)))).isEqualTo(Code.INELIGIBLE_REPLICA);
        assertThat(rejectionCode(decide(image, report(1, 5)))).isEqualTo(Code.INELIGIBLE_REPLICA);
    }

    @Test
    void rejectsReportWithStaleEpochOrIncarnation() {
        var image = image(partition(3, List.of(1, 2, 3), List.of()));
        var other = new ReportIncompleteLeader(P0, 2, new UUID(9, 9), 5, false);

        assertThat(rejectionCode(decide(image, report(2, 4)))).isEqualTo(Code.FENCED_LEADER_EPOCH);
        assertThat(rejectionCode(decide(image, other))).isEqualTo(Code.STALE_INCARNATION);
    }
}
