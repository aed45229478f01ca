// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.TOPIC;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.live;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.rejectionCode;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicDeleted;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/// Tests the steps of a reassignment, from the command to completion, on a cluster of six brokers.
class ReassignmentTest {

    private ClusterImage image = withPartition(live(6), partition(3, List.of(1, 2, 3), List.of()));

    @Test
    void newReplicaIsAppendedAndDoesNotCountTowardsTheReplicationFactor() {
        reassign(4, 2, 3);

        var state = p0(image);
        assertThat(state.replicas()).containsExactly(1, 2, 3, 4);
        assertThat(state.directoryOf(4)).isEqualTo(directory(4));
        assertThat(state.leader()).hasValue(1);
        assertThat(state.leaderEpoch()).isEqualTo(5);
        assertThat(state.isUnderReplicated()).isFalse();
        assertThat(allLive(image).minInsyncReplicas(TOPIC, state)).isEqualTo(2);
        assertThat(ReassignmentStage.of(image, P0))
                .isEqualTo(new ReassignmentStage.CatchingUp(List.of(4)));
    }

    @Test
    void completionRemovesTheLeaderAndElectsATargetReplicaInOneRecord() {
        reassign(4, 2, 3);
        image = image.with(List.of(isrChange(1, 2, 3, 4)));
        var before = p0(image);

        var records = ReassignmentScheduler.nextBatch(allLive(image));

        assertThat(records).hasSize(1);
        var state = p0(image.with(records));
        assertThat(state.replicas()).containsExactly(4, 2, 3);
        assertThat(state.isr()).containsExactly(4, 2, 3);
        assertThat(state.leader()).hasValue(4);
        assertThat(state.leaderEpoch()).isEqualTo(before.leaderEpoch() + 1);
        assertThat(state.partitionEpoch()).isEqualTo(before.partitionEpoch() + 1);
        assertThat(image.with(records).topics().reassigning()).isEmpty();
    }

    @Test
    void completionElectsANewPreferredLeaderEvenIfTheLeaderStays() {
        reassign(4, 1, 2);
        setIsr(1, 2, 3, 4);

        assertThat(p0(image).leader()).hasValue(4);
        assertThat(p0(image).leaderEpoch()).isEqualTo(6);
    }

    @Test
    void removingAFollowerRaisesTheLeaderEpoch() {
        reassign(1, 2, 4);
        setIsr(1, 2, 3, 4);

        assertThat(p0(image).replicas()).containsExactly(1, 2, 4);
        assertThat(p0(image).leader()).hasValue(1);
        assertThat(p0(image).leaderEpoch()).isEqualTo(6);
    }

    @Test
    void waitsForANewReplicaWhoseNodeIsDown() {
        reassign(1, 2, 4);
        fence(4);

        assertThat(p0(image).replicas()).containsExactly(1, 2, 3, 4);
        assertThat(ReassignmentStage.of(image, P0))
                .isEqualTo(new ReassignmentStage.TargetUnavailable(4));
    }

    @Test
    void completesWhileAnotherReplicaIsDown() {
        fence(2);
        reassign(1, 2, 4);
        setIsr(1, 3, 4);

        assertThat(p0(image).replicas()).containsExactly(1, 2, 4);
        assertThat(p0(image).isr()).containsExactly(1, 4);
    }

    @Test
    void doesNotGiveUpAnInSyncReplicaForOneThatIsDown() {
        image =
                image.with(
                        List.of(
                                new ConfigSet(
                                        new ConfigScope.Topic(TOPIC), "min.insync.replicas", "1")));
        fence(2);
        reassign(1, 2);

        assertThat(p0(image).isr()).containsExactly(1, 3);
        assertThat(ReassignmentStage.of(image, P0))
                .isEqualTo(new ReassignmentStage.TooFewInSync(1, 2));
    }

    @Test
    void keepsTheIntactReplicasUntilTheOnlyTargetReplicaIsRepaired() {
        var context = withFault(2, ReplicaFault.DAMAGED);
        var command =
                new ControllerCommand.AlterReassignments(
                        new TreeMap<>(Map.of(P0, List.of(2))), false);

        image = image.with(accepted(CommandDispatcher.decide(command, context)).records());

        assertThat(p0(image).replicas()).containsExactly(1, 2, 3);
        assertThat(ReassignmentScheduler.nextBatch(context.with(image))).isEmpty();
        assertThat(reportVerified(2, context.with(image))).isEmpty();
        applyAndSettle(reportVerified(2, allLive(image)));
        assertThat(p0(image).replicas()).containsExactly(2);
    }

    @Test
    void keepsCorruptReplicasThatMayHaveWhatTheOnlyTargetReplicaLacks() {
        var context = allLive(image);
        List.of(1, 2, 3).forEach(node -> withFault(context, node, ReplicaFault.DAMAGED));
        var command =
                new ControllerCommand.AlterReassignments(
                        new TreeMap<>(Map.of(P0, List.of(2))), false);

        image = image.with(accepted(CommandDispatcher.decide(command, context)).records());

        assertThat(p0(image).replicas()).containsExactly(1, 2, 3);
        assertThat(ReassignmentScheduler.nextBatch(context.with(image))).isEmpty();
        assertThat(reportVerified(2, context.with(image))).isEmpty();
    }

    @Test
    void keepsAllReplicasUntilTheOnlyOneThatStaysIsVerified() {
        reassign(2);

        assertThat(ReassignmentStage.of(image, P0)).isEqualTo(new ReassignmentStage.Verifying(2));
        assertThat(reportVerified(1, allLive(image))).isEmpty();
        applyAndSettle(reportVerified(2, allLive(image)));
        assertThat(p0(image).replicas()).containsExactly(2);
        assertThat(p0(image).leader()).hasValue(2);
        assertThat(reportVerified(2, allLive(image))).isEmpty();
    }

    @Test
    void ignoresTheVerificationOfAnEarlierReassignment() {
        reassign(2);
        var delayed = verification(2);
        reassign();
        assertThat(p0(image).isReassigning()).isFalse();
        reassign(2);

        assertThat(accepted(CommandDispatcher.decide(delayed, allLive(image))).records()).isEmpty();
    }

    @Test
    void verifiedReplicaMustStillBeInSync() {
        reassign(2);
        setIsr(1, 3);

        assertThat(reportVerified(2, allLive(image))).isEmpty();
    }

    @Test
    void copiedReplicaNeedsNoVerification() {
        reassign(4);
        setIsr(1, 2, 3, 4);

        assertThat(p0(image).replicas()).containsExactly(4);
    }

    private List<MetadataRecord> reportVerified(int nodeId, DecisionContext context) {
        return accepted(CommandDispatcher.decide(verification(nodeId), context)).records();
    }

    private ControllerCommand verification(int nodeId) {
        return new ControllerCommand.ReportVerifiedReplicas(
                nodeId, new TreeMap<>(Map.of(P0, p0(image).partitionEpoch())));
    }

    /// An unhealthy replica that stays blocks completion:
    /// <https://github.com/apache/kafka/pull/21114>
    @Test
    void doesNotWaitForAStayingReplicaWhoseDiskIsFull() {
        reassign(1, 2, 4);
        setIsr(1, 3, 4);
        assertThat(p0(image).isReassigning()).isTrue();

        image = image.with(ReassignmentScheduler.nextBatch(withFault(2, ReplicaFault.FULL)));

        assertThat(p0(image).replicas()).containsExactly(1, 2, 4);
        assertThat(p0(image).isr()).containsExactly(1, 4);
    }

    @Test
    void completesIfTheDisksOfAllOriginalReplicasAreFull() {
        var context = allFullAfterNode4CaughtUp(1, 2, 4);
        assertThat(p0(image).isr()).containsExactly(4);

        image = image.with(ReassignmentScheduler.nextBatch(context));

        assertThat(p0(image).replicas()).containsExactly(1, 2, 4);
        assertThat(p0(image).leader()).hasValue(4);
        assertThat(p0(image).elr()).containsExactly(1, 2);
    }

    @Test
    void fullReplicaCountsOnlyIfItIsLiveAndHasAllCommittedRecords() {
        reassign(1, 2, 4);
        image = image.with(List.of(isrChange(1, 2, 4)));
        image = image.with(List.of(isrChange(1, 4), new BrokerFenced(1, 1)));
        image = image.with(ControllerMaintenance.reconcilePartitions(allLive(image), 1));
        assertThat(p0(image).elr()).containsExactly(1);

        assertThat(ReassignmentScheduler.nextBatch(withFullDisks(1, 2))).isEmpty();
    }

    @Test
    void doesNotCompleteWithOnlyFullReplicas() {
        allFullAfterNode4CaughtUp(1, 2, 4);
        image = image.with(accepted(decide(P0, 1, 2)).records());

        assertThat(ReassignmentScheduler.nextBatch(withFullDisks(1, 2, 3))).isEmpty();
    }

    private DecisionContext allFullAfterNode4CaughtUp(Integer... target) {
        reassign(target);
        image = image.with(List.of(isrChange(1, 2, 3, 4)));
        image =
                image.with(
                        ControllerMaintenance.reconcilePartitions(
                                withFullDisks(1, 2, 3), Integer.MAX_VALUE));
        return withFullDisks(1, 2, 3);
    }

    @Test
    void replicationFactorChangesOnlyOnCompletion() {
        reassign(1, 2, 3, 4, 5);
        setIsr(1, 2, 3, 4);
        assertThat(p0(image).replicationFactor()).isEqualTo(3);

        setIsr(1, 2, 3, 4, 5);

        assertThat(p0(image).replicationFactor()).isEqualTo(5);
        assertThat(p0(image).isReassigning()).isFalse();
    }

    @Test
    void anotherTargetReplacesTheFirstAndDropsItsUnfinishedReplica() {
        reassign(1, 2, 4);
        reassign(1, 2, 5);

        assertThat(p0(image).replicas()).containsExactly(1, 2, 3, 5);
        assertThat(p0(image).targetReplicas()).containsExactly(1, 2, 5);
    }

    @Test
    void cancelRestoresTheOriginalReplicas() {
        reassign(4, 5, 6);
        setIsr(1, 2, 3, 4);

        reassign();

        assertThat(p0(image).replicas()).containsExactly(1, 2, 3);
        assertThat(p0(image).isReassigning()).isFalse();
    }

    @Test
    void cancelKeepsAnAddedReplicaThatTheMinimumIsrDependsOn() {
        reassign(4, 5, 6);
        setIsr(1, 2, 3, 4);
        fence(2);
        fence(3);

        reassign();

        assertThat(p0(image).replicas()).containsExactly(1, 2, 3, 4);
        assertThat(p0(image).isr()).containsExactly(1, 4);
        assertThat(p0(image).targetReplicas()).containsExactly(1, 2, 3);
    }

    @Test
    void cancelIsRejectedIfOnlyAddedReplicasAreInSync() {
        reassign(4, 5, 6);
        setIsr(1, 2, 3, 4, 5);
        List.of(1, 2, 3).forEach(this::fence);

        assertThat(decide(P0))
                .isEqualTo(
                        ControllerDecision.reject(
                                Code.INVALID_REPLICA_ASSIGNMENT,
                                "cannot cancel the reassignment of orders-0: none of its original"
                                    + " replicas [1, 2, 3] is live and in sync; start one of those"
                                    + " nodes, or reassign the partition to other nodes"));
    }

    @Test
    void rejectsInvalidTargets() {
        assertThat(rejectionCode(decide(P0, 1, 2, 2))).isEqualTo(Code.INVALID_REPLICA_ASSIGNMENT);
        assertThat(rejectionCode(decide(P0, 1, 2, 9))).isEqualTo(Code.INVALID_REPLICA_ASSIGNMENT);
        assertThat(rejectionCode(decide(P0, -1))).isEqualTo(Code.INVALID_REPLICA_ASSIGNMENT);
        assertThat(rejectionCode(decide(new TopicIdPartition(TOPIC, 1), 1)))
                .isEqualTo(Code.UNKNOWN_PARTITION);
        assertThat(rejectionCode(decide(new TopicIdPartition(new UUID(7, 7), 0), 1)))
                .isEqualTo(Code.UNKNOWN_TOPIC_ID);
    }

    @Test
    void repeatedCommandWritesNoRecords() {
        reassign(1, 2, 4);

        assertThat(accepted(decide(P0, 1, 2, 4)).records()).isEmpty();
    }

    @Test
    void nodeReceivesALimitedNumberOfReplicasAtATime() {
        for (var index = 1; index < 10; index++) {
            image =
                    image.with(
                            List.of(
                                    new PartitionCreated(
                                            TOPIC,
                                            index,
                                            partition(3, List.of(1, 2, 3), List.of()))));
        }
        for (var index = 0; index < 10; index++) {
            apply(decide(new TopicIdPartition(TOPIC, index), 1, 2, 4));
        }
        assertThat(replicasOn(4)).isEqualTo(4);

        setIsr(1, 2, 3, 4);

        assertThat(replicasOn(4)).isEqualTo(5);

        image =
                image.with(
                        List.of(
                                new ConfigSet(
                                        new ConfigScope.Cluster(),
                                        "replica.reassignment.max.concurrent",
                                        "7")));
        apply(decide(new TopicIdPartition(TOPIC, 9), 1, 2, 4));

        assertThat(replicasOn(4)).isEqualTo(8);
    }

    @Test
    void partitionWithACorruptLeaderDoesNotHoldUpOtherReassignments() {
        for (var index = 1; index < 6; index++) {
            var state = partition(3, List.of(1, 2, 3), List.of());
            image = image.with(List.of(new PartitionCreated(TOPIC, index, state)));
        }
        for (var index = 0; index < 6; index++) {
            apply(decide(new TopicIdPartition(TOPIC, index), 1, 2, 4));
        }

        assertThat(ReassignmentScheduler.nextBatch(allLive(image))).isEmpty();
        assertThat(ReassignmentScheduler.nextBatch(withFault(1, ReplicaFault.DAMAGED))).hasSize(1);
    }

    @Test
    void deletingATopicEndsItsReassignments() {
        reassign(1, 2, 4);

        assertThat(image.with(List.of(new TopicDeleted(TOPIC))).topics().reassigning()).isEmpty();
    }

    private DecisionContext withFullDisks(int... nodeIds) {
        var context = allLive(image);
        for (int nodeId : nodeIds) {
            withFault(context, nodeId, ReplicaFault.FULL);
        }
        return context;
    }

    private DecisionContext withFault(int nodeId, ReplicaFault fault) {
        return withFault(allLive(image), nodeId, fault);
    }

    private static DecisionContext withFault(
            DecisionContext context, int nodeId, ReplicaFault fault) {
        context.faults()
                .put(
                        new ControllerCommand.ReportFaultyReplicas(
                                nodeId,
                                ControllerFixtures.incarnation(nodeId),
                                1,
                                new TreeMap<>(Map.of(P0, fault))));
        return context;
    }

    private long replicasOn(int nodeId) {
        return image.topics().topic(TOPIC).orElseThrow().partitions().stream()
                .filter(state -> state.replicas().contains(nodeId))
                .count();
    }

    /// Without arguments, cancels the reassignment.
    private void reassign(Integer... target) {
        apply(decide(P0, target));
    }

    private ControllerDecision decide(TopicIdPartition id, Integer... target) {
        return CommandDispatcher.decide(
                new ControllerCommand.AlterReassignments(
                        new TreeMap<>(Map.of(id, List.of(target))), false),
                allLive(image));
    }

    private void apply(ControllerDecision decision) {
        applyAndSettle(accepted(decision).records());
    }

    private void fence(int nodeId) {
        applyAndSettle(List.of(new BrokerFenced(nodeId, nodeId)));
    }

    private void setIsr(Integer... isr) {
        applyAndSettle(List.of(isrChange(isr)));
    }

    private MetadataRecord isrChange(Integer... isr) {
        var state = p0(image);
        return PartitionChanged.to(
                TOPIC,
                0,
                PartitionTransitions.asSingleChange(
                        state, PartitionTransitions.withIsr(state, List.of(isr), 2)));
    }

    /// Applies records, and then the controller's own changes until there are none.
    private void applyAndSettle(List<MetadataRecord> records) {
        var next = records;
        do {
            image = image.with(next);
            next = ControllerMaintenance.reconcilePartitions(allLive(image), Integer.MAX_VALUE);
            if (next.isEmpty()) {
                next = ReassignmentScheduler.nextBatch(allLive(image));
            }
        } while (!next.isEmpty());
    }
}
