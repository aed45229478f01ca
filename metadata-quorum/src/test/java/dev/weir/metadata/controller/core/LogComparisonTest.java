// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.rejectionCode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.ControllerCommand.ElectLeaders;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.controller.core.ControllerCommand.ReportFaultyReplicas;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;

/// Tests leader elections for partitions in which no live replica is known to have all committed
/// records.
class LogComparisonTest {

    private static PartitionState offline(List<Integer> isr, List<Integer> torn) {
        return partition(3, isr, torn, List.of(), OptionalInt.empty()).toBuilder()
                .tornTails(torn)
                .build();
    }

    private static DecisionContext context(PartitionState state, Integer... connected) {
        return ControllerFixtures.context(
                ControllerFixtures.withPartition(ControllerFixtures.live(3), state), connected);
    }

    private static void report(DecisionContext context, int node, int epoch, long endOffset) {
        context.logEnds().put(P0, node, incarnation(node), new LogEnd(epoch, endOffset));
    }

    private static PartitionState target(DecisionContext context) {
        return PartitionLeaderElector.targetState(P0, p0(context.image()), context);
    }

    @Test
    void replicaWithTornTailWaitsForAnotherMember() {
        var context = context(offline(List.of(2, 3), List.of(1)), 1);
        report(context, 1, 4, 10);

        assertThat(target(context).leader()).isEmpty();
    }

    @Test
    void memberWithoutTornTailLeadsWithoutAComparison() {
        var next = target(context(offline(List.of(2, 3), List.of(1)), 1, 3));

        assertThat(next.leader()).hasValue(3);
        assertThat(next.uncleanEpoch()).isZero();
    }

    @Test
    void longerOfTwoTornLogsIsElectedCleanly() {
        var context = context(offline(List.of(3), List.of(1, 2)), 1, 2);
        report(context, 1, 4, 10);
        assertThat(target(context).leader()).as("node 2 has not reported").isEmpty();

        report(context, 2, 4, 11);

        var next = target(context);
        assertThat(next.leader()).hasValue(2);
        assertThat(next.uncleanEpoch()).isZero();
        assertThat(next.elr()).containsExactly(1, 3);
        assertThat(next.tornTails()).containsExactly(1);
    }

    @Test
    void onlyMemberLeadsDespiteItsTornTail() {
        var next = target(context(offline(List.of(), List.of(1)), 1));

        assertThat(next.leader()).hasValue(1);
        assertThat(next.uncleanEpoch()).isZero();
    }

    @Test
    void onlyMemberWithATornTailWaitsForTheRecoveringReplicas() {
        var state = offline(List.of(), List.of(1)).toBuilder().recovering(List.of(2)).build();
        assertThat(target(context(state, 1)).leader()).isEmpty();

        var context = context(state, 1, 2);
        report(context, 1, 4, 10);
        report(context, 2, 4, 11);

        assertThat(target(context).leader()).hasValue(2);
        assertThat(state.toBuilder().tornTails(List.of()).build().mustRecordTornTail(1)).isTrue();
    }

    private static int reopenedEpoch(PartitionState state, Integer... connected) {
        var image = ControllerFixtures.withPartition(ControllerFixtures.live(3), state);
        var context = ControllerFixtures.context(image, connected);
        var next = PartitionLeaderElector.reconcile(P0, state, context).orElseThrow();
        assertThat(next.leader()).isPresent();
        assertThat(next.leaderEpoch()).isEqualTo(6);
        return next.reopenedEpoch();
    }

    @Test
    void electionOfAReplicaThatMayHaveRestartedIsRecorded() {
        var fromElr = partition(3, List.of(2), List.of(1), List.of(), OptionalInt.empty());

        assertThat(reopenedEpoch(fromElr, 1)).isEqualTo(6);
        assertThat(reopenedEpoch(offline(List.of(), List.of(1)), 1)).isEqualTo(6);
        assertThat(reopenedEpoch(offline(List.of(1), List.of()), 1)).isEqualTo(6);
    }

    @Test
    void electionOfAMemberThatKeptRunningIsNotRecorded() {
        var lastInIsr = partition(3, List.of(2), List.of(1), List.of(), OptionalInt.empty());

        assertThat(reopenedEpoch(lastInIsr, 1, 2)).isZero();
        assertThat(reopenedEpoch(offline(List.of(2, 3), List.of()), 2)).isZero();
    }

    @Test
    void leaderThatReportsATornTailIsReplacedAndWaitsInTheElr() {
        var context = context(partition(3, List.of(1, 2), List.of()), 1);
        var faults = new TreeMap<>(Map.of(P0, ReplicaFault.TORN_TAIL));
        context.faults().put(new ReportFaultyReplicas(1, incarnation(1), 1, faults));

        var next = target(context);

        assertThat(next.leader()).isEmpty();
        assertThat(next.leaderEpoch()).isEqualTo(6);
        assertThat(next.isr()).containsExactly(2);
        assertThat(next.tornTails()).containsExactly(1);
    }

    @Test
    void uncleanElectionComparesAllLiveReplicasInsteadOfElectingAnEmptyOne() {
        var context = context(offline(List.of(), List.of()), 1, 2, 3);
        var command = new ElectLeaders(new TreeSet<>(List.of(P0)), ElectionKind.UNCLEAN);
        report(context, 1, -1, 0);
        report(context, 2, 3, 2_000);
        assertThat(rejectionCode(RequestedElection.decide(command, context)))
                .isEqualTo(CommandRejection.Code.BUSY);

        report(context, 3, 4, 1_009);

        var records = accepted(RequestedElection.decide(command, context)).records();
        var next = p0(context.image().with(records));
        assertThat(next.leader()).hasValue(3);
        assertThat(next.uncleanEpoch()).isEqualTo(next.leaderEpoch());
    }
}
