// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import dev.weir.common.timeline.TimelineRelation;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Acts as the operator who repairs a cluster after its metadata was restored from an older copy or
/// created from scratch. Nodes then report that the quorum's metadata history (its *timeline*) does
/// not match the metadata that they applied earlier.
///
/// The repair follows recovery.md's section "The metadata does not continue a node's timeline", and
/// assumes that the disks with the latest metadata are lost for good.
final class TimelineRemedies<M extends MistakeTarget> {
    private static final String ORIGIN_FILE = "metadata-origin";

    private final MistakeDriver<M> driver;
    private final DamageLedger ledger;
    private int joinedFormations;

    TimelineRemedies(MistakeDriver<M> driver, DamageLedger ledger) {
        this.driver = driver;
        this.ledger = ledger;
    }

    int joinedFormations() {
        return joinedFormations;
    }

    /// Applies the procedures for the mismatches that the nodes report, if there are any.
    void apply() {
        var ofOtherFormation = reporting(TimelineRelation.OTHER_FORMATION);
        var ahead = reporting(TimelineRelation.DIVERGED);
        if (ofOtherFormation.isEmpty() && ahead.isEmpty()) {
            return;
        }
        ledger.onForcedRecovery();
        ofOtherFormation.forEach(this::joinNewFormation);
        boolean isRecovered = !ahead.isEmpty() && continueAfterRollback(ahead);
        driver.startAll();
        driver.settle();
        if (isRecovered) {
            driver.restoreVoters();
        }
    }

    private List<M> reporting(TimelineRelation mismatch) {
        return driver.machines().stream().filter(it -> it.reports(mismatch)).toList();
    }

    private void joinNewFormation(M machine) {
        driver.trace(machine + " joins the cluster that was formed again");
        joinedFormations++;
        driver.crash(List.of(machine), false);
        FileDamage.delete(machine.disk(), machine.dataDir().resolve(ORIGIN_FILE));
    }

    /// Returns whether the quorum was recovered.
    ///
    /// @param ahead the nodes that report the rollback
    private boolean continueAfterRollback(List<M> ahead) {
        var voters = driver.voters();
        var restored = voters.stream().filter(it -> it.isReady() && !ahead.contains(it)).toList();
        var survivor = restored.isEmpty() ? voters.getFirst() : restored.getFirst();
        var restoredIds = restored.stream().map(MistakeTarget::id).toList();
        var outdated = restored.stream().map(it -> outdatedReplicas(it, restoredIds)).toList();
        // The disaster recovery guide, which applies to several voters, restarts every node.
        driver.crash(voters.size() == 1 ? voters : driver.machines(), false);
        if (!driver.recoverQuorum(survivor, true)) {
            return false;
        }
        if (driver.movesReplicasAside()) {
            for (int i = 0; i < restored.size(); i++) {
                moveAside(restored.get(i), outdated.get(i));
            }
        }
        voters.stream().filter(it -> !it.equals(survivor)).forEach(MistakeTarget::deleteMetadata);
        return true;
    }

    /// Returns the directories of the partitions that also exist on a node that was not restored.
    private List<Path> outdatedReplicas(M voter, List<Integer> restoredIds) {
        return driver.replicaAssignments(voter).entrySet().stream()
                .filter(entry -> !restoredIds.containsAll(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private void moveAside(M voter, List<Path> directories) {
        ledger.damage(
                List.of(voter),
                () -> {
                    for (var directory : directories) {
                        if (voter.disk().exists(directory)) {
                            driver.trace(voter + " moves " + directory + " aside");
                            driver.moveAside(voter, directory);
                        }
                    }
                });
    }
}
