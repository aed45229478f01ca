// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import dev.weir.log.journal.JournalFile;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Applies the steps of a [MistakePlan] to a cluster, and tells the [DamageLedger] which of them
/// damage files or accept a loss. Not thread-safe.
///
/// @param <M> the type of the cluster's machines
public final class MistakeSequence<M extends MistakeTarget> {
    private final MistakePlan plan;
    private final MistakeDriver<M> driver;
    private final DamageLedger ledger;
    private final TimelineRemedies<M> remedies;

    public MistakeSequence(MistakePlan plan, MistakeDriver<M> driver, DamageLedger ledger) {
        this.plan = plan;
        this.driver = driver;
        this.ledger = ledger;
        remedies = new TimelineRemedies<>(driver, ledger);
    }

    /// Runs all steps on a cluster that has formed. Nodes may be stopped afterwards.
    public void run() {
        for (int index = 0; index < plan.steps().size(); index++) {
            runStep(index);
        }
    }

    /// Returns how often the operator has made a node join a cluster that was formed again.
    public int joinedFormations() {
        return remedies.joinedFormations();
    }

    private void runStep(int index) {
        var step = plan.steps().get(index);
        driver.prepareStep(index);
        driver.trace("== step " + (index + 1) + ": " + step);
        var machines = driver.machines(step.nodes());
        Runnable action =
                switch (step.kind()) {
                    case CRASH -> () -> driver.crash(machines, false);
                    case CUT_POWER -> () -> driver.cutPower(machines);
                    case LAG -> () -> driver.lag(machines);
                    case WIPE -> () -> wipe(machines);
                    case RESTORE_OLDER_COPY -> () -> restore(machines, driver.chooseCopy(index));
                    case CLONE -> () -> runClones(machines);
                    case DELETE_FILE -> () -> deleteFiles(machines);
                    case CORRUPT_FILE -> () -> corruptFiles(machines);
                    case EXPIRE_TOMBSTONES -> driver::expireTombstones;
                    case RECOVER_QUORUM -> () -> recoverQuorum(machines.getFirst());
                    case FORM_AGAIN -> this::formAgain;
                    case RUN_BACKUP -> driver::backUp;
                    case FOLLOW_ADVICE -> this::followAdvice;
                };
        action.run();
        if (step.startsNodes()) {
            driver.startAll();
        }
    }

    private void wipe(List<M> machines) {
        driver.crash(machines, false);
        ledger.damage(machines, () -> machines.forEach(MistakeTarget::wipe));
    }

    private void formAgain() {
        wipe(driver.machines());
        driver.resetVoters();
    }

    private void restore(List<M> machines, int number) {
        driver.trace(
                number == 0 ? "the copy predates the topics" : "the copy predates step " + number);
        driver.crash(machines, true);
        ledger.damage(machines, () -> machines.forEach(it -> driver.restoreCopy(it, number)));
    }

    /// Runs second processes from copies of the nodes' disks for a while, and then deletes them.
    private void runClones(List<M> originals) {
        var clones = originals.stream().map(driver::addClone).toList();
        if (driver.random().nextBoolean()) {
            driver.trace("the originals crash");
            driver.crash(originals, false);
        }
        driver.runClones(clones);
        wipe(clones);
        driver.removeClones();
    }

    private void deleteFiles(List<M> machines) {
        boolean keepsRunning = driver.random().nextInt(3) == 0;
        if (!keepsRunning) {
            driver.crash(machines, driver.random().nextBoolean());
        }
        var damage = new FileDamage(driver.random(), driver::trace);
        var deleted = new ArrayList<Path>();
        ledger.damage(
                machines,
                () -> machines.forEach(it -> damage.deleteAnyFile(it).ifPresent(deleted::add)));
        if (!keepsRunning && deleted.stream().allMatch(file -> file.endsWith(JournalFile.NAME))) {
            ledger.onDetectableDamage();
        }
    }

    private void corruptFiles(List<M> machines) {
        driver.crash(machines, driver.random().nextBoolean());
        var damage = new FileDamage(driver.random(), driver::trace);
        ledger.damage(machines, () -> machines.forEach(damage::corruptAnyFile));
    }

    /// Follows the disaster recovery guide. The other voters are new machines or keep their
    /// records, and in some cases the operator forgets to remove their metadata.
    private void recoverQuorum(M survivor) {
        driver.crash(driver.machines(), false);
        if (!driver.recoverQuorum(survivor, false)) {
            return;
        }
        ledger.onForcedRecovery();
        var others =
                driver.machines(
                        plan.voterIds().stream().filter(id -> id != survivor.id()).toList());
        int choice = driver.random().nextInt(6);
        if (choice == 0) {
            driver.trace("the other voters keep their metadata");
            return;
        } else if (choice < 3) {
            driver.trace("the other voters keep their records");
        } else {
            driver.trace("the other voters are new machines");
            wipe(others);
        }
        others.forEach(MistakeTarget::deleteMetadata);
        driver.startAll();
        driver.restoreVoters();
    }

    private void followAdvice() {
        remedies.apply();
        driver.forceRepairs().forEach(ledger::onForcedRepair);
    }
}
