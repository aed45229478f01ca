// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.testkit.FileTrees;

import java.nio.file.Files;
import java.util.List;
import java.util.function.Consumer;

/// Simulates an operator who repairs a test cluster after its metadata was restored from an older
/// copy or recreated from scratch. The operator is assumed to have no up-to-date copy of the quorum
/// voters' disks.
///
/// The steps come from the runbook section "The metadata does not continue a node's timeline". A
/// *timeline* is a history of metadata changes. Not thread-safe.
final class TimelineRemedies {
    private static final List<String> ROLLED_BACK =
            List.of("the cluster metadata was rolled back", "the voter has not reached metadata");
    private static final List<String> FORMED_AGAIN =
            List.of("the cluster was formed again with the same id");

    private final MistakePlan plan;
    private final MistakeCluster cluster;
    private final DamageLedger ledger;
    private final OperatorCommands commands;
    private final Consumer<String> events;
    private int moves;

    TimelineRemedies(
            MistakePlan plan,
            MistakeCluster cluster,
            DamageLedger ledger,
            OperatorCommands commands,
            Consumer<String> events) {
        this.plan = plan;
        this.cluster = cluster;
        this.ledger = ledger;
        this.commands = commands;
        this.events = events;
    }

    /// Applies the procedures for the messages that the nodes report, if there are any.
    ///
    /// @param startAll starts the stopped nodes
    void apply(Runnable startAll) {
        var ofOtherFormation = reporting(FORMED_AGAIN);
        var ahead = reporting(ROLLED_BACK);
        if (ofOtherFormation.isEmpty() && ahead.isEmpty()) {
            return;
        }
        ledger.onForcedRecovery();
        ofOtherFormation.forEach(this::joinNewFormation);
        boolean isRecovered = !ahead.isEmpty() && continueAfterRollback(ahead);
        startAll.run();
        var _ = cluster.settle();
        if (isRecovered && plan.voterCount() > 1) {
            commands.setVoters(plan.voterIds());
        }
    }

    private List<Machine> reporting(List<String> messages) {
        return cluster.machines().stream()
                .filter(machine -> messages.stream().anyMatch(machine::reports))
                .toList();
    }

    private void joinNewFormation(Machine machine) {
        events.accept("node " + machine.id() + " joins the cluster that was formed again");
        stop(List.of(machine));
        FileTrees.delete(machine.dataDir().resolve("metadata-origin"));
    }

    /// Returns whether the quorum was recovered.
    ///
    /// @param ahead the nodes that have applied changes which the voters lack
    private boolean continueAfterRollback(List<Machine> ahead) {
        var voters = cluster.machines(plan.voterIds());
        var restored =
                voters.stream()
                        .filter(voter -> !ahead.contains(voter))
                        .flatMap(voter -> MistakeCluster.viewOf(voter).stream())
                        .toList();
        var survivor = restored.isEmpty() ? voters.getFirst() : restored.getFirst().source();
        // The disaster recovery guide, which applies to several voters, restarts every node.
        stop(voters.size() == 1 ? voters : cluster.machines());
        var restoredIds = restored.stream().map(view -> view.source().id()).toList();
        restored.forEach(view -> moveReplicasAside(view, restoredIds));
        if (!commands.recoverAfterRollback(survivor)) {
            return false;
        }
        voters.stream()
                .filter(voter -> voter.id() != survivor.id())
                .forEach(voter -> FileTrees.delete(voter.metadataDir()));
        return true;
    }

    /// Moves the replicas of a restored node that also exist on a node that was not restored.
    private void moveReplicasAside(MistakeCluster.View view, List<Integer> restoredIds) {
        var replicas = view.ownReplicas();
        replicas.values().removeIf(each -> restoredIds.containsAll(each.getReplicasList()));
        var target = cluster.asideDir().resolve(Integer.toString(++moves));
        FileTrees.unchecked(() -> Files.createDirectories(target));
        events.accept(
                "moving %d replicas of node %d aside"
                        .formatted(replicas.size(), view.source().id()));
        ledger.damage(
                List.of(view.source()),
                () ->
                        replicas.keySet()
                                .forEach(
                                        path ->
                                                FileTrees.move(
                                                        path, target.resolve(path.getFileName()))));
    }

    private void stop(List<Machine> machines) {
        MistakeCluster.crash(machines, false);
        ledger.checkUnlinkedFiles();
    }
}
