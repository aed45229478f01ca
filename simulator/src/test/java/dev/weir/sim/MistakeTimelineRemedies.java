// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.timeline.TimelineRelation;

import java.util.List;

/// Simulates an operator who repairs the cluster of a [MistakeSimulation] after its metadata was
/// restored from an older copy or created from scratch. Nodes then report that the quorum's
/// metadata history (its *timeline*) does not match the metadata that they applied earlier.
///
/// The repair follows the runbook's section "The metadata does not continue a node's timeline", and
/// assumes that the disks with the latest metadata are lost for good.
final class MistakeTimelineRemedies {
    private static final String ORIGIN_FILE = "metadata-origin";

    private final MistakeCluster cluster;
    private final MistakeLedger ledger;
    private final MistakeOperator operator;

    MistakeTimelineRemedies(
            MistakeCluster cluster, MistakeLedger ledger, MistakeOperator operator) {
        this.cluster = cluster;
        this.ledger = ledger;
        this.operator = operator;
    }

    /// Applies the procedures for the mismatches that the nodes report, if there are any.
    ///
    /// @param startAll starts the stopped nodes
    void apply(Runnable startAll) {
        var ofOtherFormation = reporting(TimelineRelation.OTHER_FORMATION);
        var ahead = reporting(TimelineRelation.DIVERGED);
        if (ofOtherFormation.isEmpty() && ahead.isEmpty()) {
            return;
        }
        ledger.onForcedRecovery();
        ofOtherFormation.forEach(this::joinNewFormation);
        boolean isRecovered = !ahead.isEmpty() && continueAfterRollback(ahead);
        startAll.run();
        cluster.settle();
        if (isRecovered) {
            operator.restoreVoters();
        }
    }

    private List<MistakeMachine> reporting(TimelineRelation mismatch) {
        return cluster.machines().stream().filter(it -> it.reports(mismatch)).toList();
    }

    private void joinNewFormation(MistakeMachine machine) {
        cluster.trace(machine + " joins the cluster that was formed again");
        cluster.counters().joinedFormations++;
        stop(List.of(machine));
        var origin = MistakeMachine.DATA.resolve(ORIGIN_FILE);
        if (machine.disk().exists(origin)) {
            MistakeFileDamage.delete(machine.disk(), origin, cluster.engine());
        }
    }

    /// Returns whether the quorum was recovered. Moving replicas aside is optional, and is done in
    /// half of the cases.
    ///
    /// @param ahead the nodes that report the rollback
    private boolean continueAfterRollback(List<MistakeMachine> ahead) {
        var voters = cluster.machines(cluster.quorum().voterIds());
        var restored = voters.stream().filter(it -> it.isReady() && !ahead.contains(it)).toList();
        var survivor = restored.isEmpty() ? voters.getFirst() : restored.getFirst();
        // The disaster recovery guide, which applies to several voters, restarts every node.
        stop(voters.size() == 1 ? voters : cluster.machines());
        if (!operator.recoverQuorum(survivor, true)) {
            return false;
        }
        if (cluster.engine().chance(500)) {
            var restoredIds = restored.stream().map(MistakeMachine::id).toList();
            restored.forEach(voter -> moveReplicasAside(voter, restoredIds));
        }
        voters.stream().filter(it -> !it.equals(survivor)).forEach(it -> it.storeMetadata(null));
        return true;
    }

    /// Moves the replicas of a restored node that also exist on a node that was not restored.
    private void moveReplicasAside(MistakeMachine voter, List<Integer> restoredIds) {
        var partitions = cluster.partitions();
        partitions.values().removeIf(state -> restoredIds.containsAll(state.replicas()));
        var directories =
                partitions.keySet().stream()
                        .map(TopicIdPartition::directoryName)
                        .map(MistakeMachine.DATA::resolve)
                        .filter(voter.disk()::exists)
                        .toList();
        ledger.damage(
                List.of(voter), () -> directories.forEach(it -> operator.moveAside(voter, it)));
    }

    private void stop(List<MistakeMachine> machines) {
        ledger.crash(machines, () -> machines.forEach(MistakeMachine::crash));
    }
}
