// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.context;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.rejectionCode;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;
import static dev.weir.metadata.controller.core.ReplicaFault.DAMAGED;
import static dev.weir.metadata.controller.core.ReplicaFault.FULL;
import static dev.weir.metadata.controller.core.ReplicaFault.OFFLINE;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.IsrMember;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.AlterPartition;
import dev.weir.metadata.controller.core.ControllerCommand.ElectLeaders;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.controller.core.ControllerCommand.ReportFaultyReplicas;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Tests how a live broker's reports of faulty replicas affect the ISR, the ELR and leadership.
class FaultyReplicaTrackerTest {

    private static ReportFaultyReplicas report(
            int node, UUID process, long number, TopicIdPartition... partitions) {
        return report(node, process, number, OFFLINE, partitions);
    }

    private static ReportFaultyReplicas report(
            int node,
            UUID process,
            long number,
            ReplicaFault fault,
            TopicIdPartition... partitions) {
        var faults = new TreeMap<TopicIdPartition, ReplicaFault>();
        List.of(partitions).forEach(partition -> faults.put(partition, fault));
        return new ReportFaultyReplicas(node, process, number, faults);
    }

    /// Returns a context in which all brokers are live and the replicas on `nodes` are reported
    /// offline.
    private static DecisionContext offline(PartitionState state, int... nodes) {
        return faulty(OFFLINE, state, nodes);
    }

    private static DecisionContext faulty(ReplicaFault fault, PartitionState state, int... nodes) {
        var context = context(withPartition(ControllerFixtures.live(3), state), 1, 2, 3);
        for (var node : nodes) {
            context.faults().put(report(node, incarnation(node), 1, fault, P0));
        }
        return context;
    }

    private static PartitionState reconciled(PartitionState state, int... nodes) {
        return reconciled(OFFLINE, state, nodes);
    }

    private static PartitionState reconciled(
            ReplicaFault fault, PartitionState state, int... nodes) {
        return PartitionLeaderElector.reconcile(P0, state, faulty(fault, state, nodes))
                .orElse(state);
    }

    @Test
    void slowReplicaLeavesIsrOnlyIfItsNodeIsSlowerThanTheOthers() {
        var state = partition(3, List.of(1, 2, 3), List.of());
        var context = faulty(ReplicaFault.SLOW, state, 1, 2);
        assertThat(PartitionLeaderElector.reconcile(P0, state, context)).isEmpty();

        context.unfitBrokers().add(1);
        var next = PartitionLeaderElector.reconcile(P0, state, context).orElseThrow();

        assertThat(next.isr()).containsExactly(2, 3);
        assertThat(next.leader()).hasValue(2);
    }

    @Test
    void slowReplicasStayInIsrThatWouldFallBelowTheMinimum() {
        var state = partition(3, List.of(1, 2, 3), List.of());
        var context = faulty(ReplicaFault.SLOW, state, 1, 2);
        context.unfitBrokers().addAll(List.of(1, 2));

        var next = PartitionLeaderElector.reconcile(P0, state, context).orElseThrow();

        assertThat(next.isr()).containsExactly(1, 2, 3);
        assertThat(next.leader()).hasValue(3);
    }

    @Test
    void fullReplicaLeavesIsrAndLeadershipIfAnotherHasSpace() {
        var state = partition(3, List.of(1, 2, 3), List.of());

        assertThat(reconciled(FULL, state, 1).leader()).hasValue(2);
        assertThat(reconciled(FULL, state, 1).isr()).containsExactly(2, 3);
        assertThat(reconciled(FULL, state, 2, 3).isr()).containsExactly(1);
        assertThat(reconciled(FULL, state, 1, 2, 3))
                .as("all replicas are full, so reads must continue")
                .isEqualTo(state);
    }

    @Test
    void fullReplicaStaysInIsrWhenOthersAreDown() {
        var state = partition(3, List.of(1, 3), List.of(2));
        var context = context(withPartition(ControllerFixtures.live(3), state), 3);
        context.faults().put(report(3, incarnation(3), 1, FULL, P0));

        assertThat(PartitionLeaderElector.reconcile(P0, state, context).orElse(state).isr())
                .contains(3);
    }

    @Test
    void fullReplicaCannotJoinIsr() {
        var state = partition(3, List.of(1, 3), List.of());

        assertThat(rejectionCode(AlterPartitionDecider.decide(joining(2), faulty(FULL, state, 2))))
                .isEqualTo(Code.INELIGIBLE_REPLICA);
    }

    @Test
    void corruptReplicaStaysInIsrAndLeadsOnlyAsLastResort() {
        var state = partition(3, List.of(1, 2, 3), List.of());

        assertThat(reconciled(DAMAGED, state, 1).leader()).hasValue(2);
        assertThat(reconciled(DAMAGED, state, 1).isr()).containsExactly(1, 2, 3);
        assertThat(reconciled(DAMAGED, state, 1, 2, 3)).isEqualTo(state);
    }

    @Test
    void lostReplicaLeavesTheElrOnlyWhileAnotherMemberCanLead() {
        var state = partition(3, List.of(3), List.of(1, 2));

        assertThat(reconciled(ReplicaFault.LOST, state, 1, 2).elr()).isEmpty();
        assertThat(reconciled(ReplicaFault.LOST, state, 1, 2, 3).elr()).containsExactly(1, 2);
        assertThat(reconciled(ReplicaFault.LOST, state, 1, 2, 3).leader()).isEmpty();
    }

    @Test
    void rejectsUncleanElectionWhileReplicaHoldsSalvageableFiles() {
        var state =
                PartitionTransitions.withLeader(
                        partition(3, List.of(3), List.of()), OptionalInt.empty());
        var partitions = new TreeSet<>(List.of(P0));
        var unclean = ControllerCommand.ElectionKind.UNCLEAN;
        for (var fault : List.of(ReplicaFault.LOST, ReplicaFault.REFILLING)) {
            var context = faulty(fault, state, 1);
            var plain = new ControllerCommand.ElectLeaders(partitions, unclean);
            var salvaged =
                    new ControllerCommand.ElectLeaders(partitions, unclean, OptionalInt.of(2));

            assertThat(rejectionCode(RequestedElection.decide(plain, context)))
                    .isEqualTo(Code.SALVAGE_REQUIRED);
            assertThat(RequestedElection.decide(salvaged, context))
                    .isInstanceOf(ControllerDecision.Accept.class);
        }
    }

    @Test
    void recordsSalvageAsUncleanIfTheRebuiltReplicaAlreadyLeads() {
        var context = faulty(ReplicaFault.LOST, partition(3, List.of(1), List.of()), 2);
        var salvaged =
                new ControllerCommand.ElectLeaders(
                        new TreeSet<>(List.of(P0)),
                        ControllerCommand.ElectionKind.UNCLEAN,
                        OptionalInt.of(1));

        var decision = (ControllerDecision.Accept) RequestedElection.decide(salvaged, context);

        var state = context.image().with(decision.records()).topics().partition(P0).orElseThrow();
        assertThat(state.leader()).hasValue(1);
        assertThat(state.uncleanEpoch()).isEqualTo(state.leaderEpoch());
    }

    @Test
    void replicaThatIsAboutToBeRebuiltLeadsOnlyAfterAnUncleanElection() {
        var offline =
                PartitionTransitions.withLeader(
                        partition(3, List.of(1), List.of()), OptionalInt.empty());

        var prepared = beforeSalvage(offline);

        assertThat(prepared.leader()).isEmpty();
        assertThat(prepared.uncleanEpoch()).isEqualTo(offline.leaderEpoch() + 1);
        assertThat(reconciled(ReplicaFault.LOST, prepared, 1)).isEqualTo(prepared);
        var elected = reconciled(ReplicaFault.LOST, prepared, 2);
        assertThat(elected.leader()).hasValue(1);
        assertThat(elected.uncleanEpoch()).isEqualTo(elected.leaderEpoch());
    }

    @Test
    void rebuiltReplicaDoesNotLeadInPlaceOfAnotherMember() {
        var offline =
                PartitionTransitions.withLeader(
                        partition(3, List.of(1, 2), List.of()), OptionalInt.empty());

        assertThat(reconciled(ReplicaFault.LOST, beforeSalvage(offline), 2).leader()).isEmpty();
    }

    @Test
    void salvageDoesNotBeginOnceThePartitionHasALeader() {
        var led = partition(3, List.of(1, 2), List.of());

        assertThat(beforeSalvage(led)).isEqualTo(led);
    }

    private static PartitionState beforeSalvage(PartitionState state) {
        var context = faulty(ReplicaFault.LOST, state, 1);
        var command =
                new ControllerCommand.ElectLeaders(
                        new TreeSet<>(List.of(P0)),
                        ControllerCommand.ElectionKind.BEFORE_SALVAGE,
                        OptionalInt.of(1));
        var decision = (ControllerDecision.Accept) RequestedElection.decide(command, context);
        return context.image().with(decision.records()).topics().partition(P0).orElseThrow();
    }

    private static AlterPartition joining(int node) {
        return new AlterPartition(
                P0,
                1,
                incarnation(1),
                5,
                8,
                List.of(
                        new IsrMember(1, incarnation(1)),
                        new IsrMember(node, incarnation(node)),
                        new IsrMember(3, incarnation(3))));
    }

    @Test
    void offlineReplicaLeavesIsrAndLeadership() {
        var state = partition(3, List.of(1, 2, 3), List.of());

        assertThat(reconciled(state, 1).leader()).hasValue(2);
        assertThat(reconciled(state, 1).isr()).containsExactly(2, 3);
        assertThat(reconciled(state, 2).leader()).hasValue(1);
        assertThat(reconciled(state, 2).isr()).containsExactly(1, 3);
    }

    /// All nodes restarted. Node 1 came back first, but its log failed to open.
    @Test
    void elrMemberReplacesOfflineSoleIsrMember() {
        var next = reconciled(partition(3, List.of(1), List.of(2, 3)), 1);

        assertThat(next.leader()).hasValue(2);
        assertThat(next.isr()).containsExactly(2);
        assertThat(next.elr()).containsExactly(1, 3);
    }

    @Test
    void soleOfflineMemberStaysInIsrAndLeadsAfterRecovery() {
        var alone = partition(3, List.of(1), List.of());

        var down = reconciled(alone, 1);

        assertThat(down.leader()).isEmpty();
        assertThat(down.isr()).containsExactly(1);
        var context = offline(down, 1);
        assertThat(context.faults().put(report(1, incarnation(1), 2))).isTrue();
        assertThat(PartitionLeaderElector.reconcile(P0, down, context).orElseThrow().leader())
                .hasValue(1);
    }

    @Test
    void offlineReplicaCannotJoinIsrOfAffectedPartition() {
        var state = partition(3, List.of(1, 3), List.of());
        var join = joining(2);
        var elsewhere = offline(state);
        elsewhere.faults().put(report(2, incarnation(2), 1, new TopicIdPartition(P0.topicId(), 1)));

        assertThat(rejectionCode(AlterPartitionDecider.decide(join, offline(state, 2))))
                .isEqualTo(Code.INELIGIBLE_REPLICA);
        assertThat(accepted(AlterPartitionDecider.decide(join, elsewhere)).records()).hasSize(1);
    }

    @Test
    void uncleanElectionSkipsOfflineReplica() {
        var none = partition(3, List.of(), List.of(), List.of(), OptionalInt.empty());
        var context = ControllerFixtures.withEqualLogs(offline(none, 1), 1, 2, 3);
        var election = new ElectLeaders(new TreeSet<>(List.of(P0)), ElectionKind.UNCLEAN);

        var records = accepted(RequestedElection.decide(election, context)).records();

        assertThat(p0(context.image().with(records)).leader()).hasValue(2);
    }

    @Test
    void ignoresStaleReports() {
        var replicas = new FaultyReplicaTracker();

        assertThat(replicas.put(report(1, incarnation(1), 2, P0))).isTrue();
        assertThat(replicas.put(report(1, incarnation(1), 1))).isFalse();
        assertThat(replicas.put(report(1, incarnation(1), 3, P0))).isFalse();
        assertThat(replicas.faultOf(P0, 1, incarnation(1))).hasValue(OFFLINE);
        assertThat(replicas.faultOf(P0, 1, incarnation(9))).isEmpty();
        assertThat(replicas.put(report(1, incarnation(9), 1))).isTrue();
        assertThat(replicas.faultOf(P0, 1, incarnation(1))).isEmpty();
        var staleReport = report(1, incarnation(9), 1, P0);
        assertThat(
                        rejectionCode(
                                CommandDispatcher.decide(
                                        staleReport, offline(partition(1, List.of(1), List.of())))))
                .isEqualTo(Code.STALE_INCARNATION);
    }

    /// Runs through the whole controller rather than a single decider.
    @Test
    void reportMovesLeadershipImmediately() {
        var log = ControllerHarness.withBrokers(3);
        log.submit(ControllerFixtures.createTopic("orders", 1, 3));
        log.commitAll();
        var topic = log.image.topics().byId().firstKey();
        var id = new TopicIdPartition(topic, 0);
        var leader = log.image.topics().partition(id).orElseThrow().leader().getAsInt();

        log.submit(report(leader, incarnation(leader), 1, id));
        log.commitAll();

        var next = log.image.topics().partition(id).orElseThrow();
        assertThat(next.leader()).isPresent();
        assertThat(next.isLedBy(leader)).isFalse();
        assertThat(next.isr()).doesNotContain(leader);
    }
}
