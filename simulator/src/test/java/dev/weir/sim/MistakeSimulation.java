// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.journal.JournalFile;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/// Simulates a cluster through a sequence of operator mistakes, such as wiping a disk. It writes
/// records before each mistake, and finally uses [MistakeChecker] to check that the data is safe.
/// `OperatorMistakesTest` applies the same kinds of mistakes and checks to real nodes.
///
/// The data directories, broker lifecycles, controller and health evaluation use production code.
/// The disks, the network, the Raft log and the operator's commands are simulated.
final class MistakeSimulation {
    private static final int JOIN_MS = 600;
    private static final int MAX_EXPIRY_ROUNDS = 8;

    private final SimulationEngine engine;
    private final MistakePlan plan;
    private final MistakeCounters counters = new MistakeCounters();
    private final MistakeCluster cluster;
    private final MistakeWorkload workload;
    private final MistakeOperator operator;
    private final MistakeLedger ledger;
    private final MistakeTimelineRemedies remedies;

    /// The snapshots of all machines: one from before the topics, and one from before each step.
    private final List<List<MistakeMachine.Copy>> copies = new ArrayList<>();

    private MistakeSimulation(long seed, boolean isTracing) {
        engine = new SimulationEngine(seed, isTracing);
        plan = MistakePlan.random(engine);
        cluster = new MistakeCluster(engine, plan, counters);
        workload = new MistakeWorkload(cluster);
        operator = new MistakeOperator(cluster);
        ledger = new MistakeLedger(cluster, workload, operator);
        remedies = new MistakeTimelineRemedies(cluster, ledger, operator);
    }

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new MistakeSimulation(seed, isTracing).run(seed);
    }

    private SimulationResult run(long seed) {
        InvariantViolation violation = null;
        try {
            form();
            plan.steps().forEach(this::runStep);
            finish();
        } catch (InvariantViolation e) {
            violation = e;
        } catch (RuntimeException | AssertionError e) {
            violation = new InvariantViolation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new SimulationResult(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                plan.toString(),
                trace);
    }

    private void form() {
        cluster.machines().forEach(this::start);
        cluster.settle();
        saveCopies();
        write();
        if (workload.expected().isEmpty() || !cluster.isInSync()) {
            throw new InvariantViolation("STUCK", "the new cluster takes no writes");
        }
    }

    private void finish() {
        engine.trace("== end");
        cluster.endLag();
        startAll();
        write();
        var checker = new MistakeChecker(cluster, workload, ledger);
        checker.check();
        ledger.addTo(counters);
        counters.healthySeeds += checker.isHealthy() ? 1 : 0;
        if (cluster.processes().stream().anyMatch(it -> !it.data().quarantine().list().isEmpty())) {
            counters.seedsWithQuarantine++;
        }
        checker.checkAfterOneDay();
    }

    private void runStep(MistakePlan.Step step) {
        saveCopies();
        write();
        // The checkpoints are written once a second, and files are checked every five.
        cluster.runFor(engine.chance(30) ? 5_100 : engine.pick(0, 0, 0, 60, 60, 1_100));
        engine.trace("== " + step);
        var machines = cluster.machines(step.nodes());
        Runnable action =
                switch (step.kind()) {
                    case CRASH -> () -> crash(machines, false);
                    case CUT_POWER -> () -> cutPower(machines);
                    case LAG -> () -> lag(machines);
                    case WIPE -> () -> wipe(machines);
                    case RESTORE_OLDER_COPY -> () -> restore(machines);
                    case CLONE -> () -> runClones(machines);
                    case DELETE_FILE -> () -> deleteFiles(machines);
                    case CORRUPT_FILE -> () -> corruptFiles(machines);
                    case EXPIRE_TOMBSTONES -> this::expireTombstones;
                    case RECOVER_QUORUM -> () -> recoverQuorum(machines.getFirst());
                    case FORM_AGAIN -> this::formAgain;
                    case RUN_BACKUP -> this::backUp;
                    case FOLLOW_ADVICE -> this::followAdvice;
                };
        action.run();
        if (step.startsNodes()) {
            startAll();
        }
    }

    private void write() {
        if (cluster.processes().isEmpty()) {
            return;
        }
        cluster.settle();
        workload.createMissingTopics();
        workload.writeRound();
        ledger.setInSync(cluster.isInSync());
        ledger.checkUnlinkedFiles();
    }

    private void start(MistakeMachine machine) {
        machine.start();
        ledger.onStarted(machine);
    }

    /// Starts the stopped nodes in a random order. In some cases the last one starts late.
    private void startAll() {
        ledger.checkUnlinkedFiles();
        var stopped = new ArrayList<>(cluster.machines());
        stopped.removeIf(MistakeMachine::isRunning);
        while (!stopped.isEmpty()) {
            start(stopped.remove(engine.nextInt(stopped.size())));
            cluster.runFor(
                    stopped.size() == 1 && engine.chance(333) ? JOIN_MS : engine.nextInt(20));
        }
    }

    private void crash(List<MistakeMachine> machines, boolean isPowerCut) {
        ledger.crash(
                machines,
                () ->
                        machines.forEach(
                                isPowerCut ? MistakeMachine::cutPower : MistakeMachine::crash));
        if (isPowerCut) {
            ledger.onPowerCut();
        }
    }

    /// Cuts the power, in half of the cases while records are being written.
    private void cutPower(List<MistakeMachine> machines) {
        if (engine.chance(500)) {
            machines.stream()
                    .filter(MistakeMachine::isRunning)
                    .forEach(machine -> machine.cutPowerAfter(1 + engine.nextInt(12)));
            workload.beginRound();
            cluster.runFor(engine.nextInt(12));
        }
        crash(machines, true);
    }

    /// Makes nodes miss records, and keeps them from catching up until the sequence ends.
    private void lag(List<MistakeMachine> machines) {
        machines.forEach(machine -> cluster.beginLag(machine.id()));
        crash(machines, false);
        write();
        ledger.setInSync(false);
    }

    private void wipe(List<MistakeMachine> machines) {
        crash(machines, false);
        ledger.damage(machines, () -> machines.forEach(MistakeMachine::wipe));
    }

    /// Wipes all nodes, which then form the cluster with the configured voters.
    private void formAgain() {
        wipe(cluster.machines());
        cluster.quorum().setVoters(MistakePlan.ids(plan.voterCount()));
    }

    private void saveCopies() {
        if (plan.steps().stream()
                .anyMatch(it -> it.kind() == MistakePlan.Kind.RESTORE_OLDER_COPY)) {
            workload.duringTransaction(
                    () ->
                            copies.add(
                                    cluster.machines().stream()
                                            .map(MistakeMachine::copy)
                                            .toList()));
        }
    }

    private void restore(List<MistakeMachine> machines) {
        int number = engine.nextInt(copies.size());
        engine.trace(
                number == 0 ? "the copy predates the topics" : "the copy predates step " + number);
        crash(machines, true);
        ledger.damage(
                machines,
                () -> machines.forEach(it -> it.restore(copies.get(number).get(it.id() - 1))));
    }

    /// Runs second processes from copies of the nodes' disks for a while, and then deletes them.
    private void runClones(List<MistakeMachine> originals) {
        var clones = originals.stream().map(cluster::addClone).toList();
        if (engine.chance(500)) {
            crash(originals, false);
        }
        clones.forEach(this::start);
        cluster.await(
                JOIN_MS, () -> clones.stream().allMatch(it -> it.isReady() || !it.isRunning()));
        counters.joinedClones += clones.stream().filter(MistakeMachine::isReady).count();
        wipe(clones);
        cluster.removeClones();
    }

    private void deleteFiles(List<MistakeMachine> machines) {
        boolean keepsRunning = engine.nextInt(3) == 0;
        if (!keepsRunning) {
            crash(machines, engine.chance(500));
        }
        var deleted = new ArrayList<Path>();
        damageFiles(
                machines,
                (machine, file) -> {
                    MistakeFileDamage.delete(machine.disk(), file, engine);
                    deleted.add(file);
                });
        if (!keepsRunning
                && deleted.size() == machines.size()
                && deleted.stream().allMatch(file -> file.endsWith(JournalFile.NAME))) {
            ledger.onDetectableDamage();
        }
    }

    private void corruptFiles(List<MistakeMachine> machines) {
        crash(machines, engine.chance(500));
        damageFiles(
                machines,
                (machine, file) -> MistakeFileDamage.corrupt(machine.disk(), file, engine));
    }

    /// Damages one file of each machine. Damage to a file of a stopped voter's metadata log counts
    /// as the loss of that log.
    private void damageFiles(
            List<MistakeMachine> machines, BiConsumer<MistakeMachine, Path> damage) {
        ledger.damage(
                machines,
                () -> {
                    for (var machine : machines) {
                        engine.trace(machine + " is damaged");
                        if (!machine.isRunning() && engine.nextInt(10) == 0) {
                            machine.storeMetadata(null);
                        } else {
                            MistakeFileDamage.choose(machine.disk(), engine)
                                    .ifPresent(file -> damage.accept(machine, file));
                        }
                    }
                });
    }

    /// Deletes keys, and writes until the leader has removed their tombstones, and some transaction
    /// markers. It keeps tombstones while any replica is out of sync.
    private void expireTombstones() {
        cluster.endLag();
        cluster.settle();
        ledger.setInSync(cluster.isInSync());
        var id = workload.partitionOf(MistakeWorkload.COMPACTED).orElse(null);
        if (id == null) {
            return;
        }
        var transactional = workload.partitionWithExpiringMarkers();
        var keys = workload.deleteKeys(id);
        for (int round = 0; round < MAX_EXPIRY_ROUNDS && cluster.isInSync(); round++) {
            cluster.runFor(210);
            workload.update(id);
            var served = ServedRecords.readFromLeader(cluster, id);
            if (served.isComplete()
                    && keys.stream().noneMatch(served.values()::containsKey)
                    && transactional.stream().allMatch(this::hasRemovedMarkers)) {
                counters.tombstoneRemovals++;
                counters.markerRemovals += transactional.isPresent() ? 1 : 0;
                break;
            }
        }
        ledger.checkUnlinkedFiles();
    }

    /// Each transaction has two offsets: its record and its marker.
    private boolean hasRemovedMarkers(TopicIdPartition id) {
        var served = ServedRecords.readFromLeader(cluster, id);
        return served.isComplete() && served.markers() < served.endOffset() / 2;
    }

    /// Follows the disaster recovery guide. The other voters are new machines or keep their
    /// records, and in some cases the operator forgets to remove their metadata.
    private void recoverQuorum(MistakeMachine survivor) {
        crash(cluster.machines(), false);
        if (!operator.recoverQuorum(survivor, false)) {
            return;
        }
        ledger.onForcedRecovery();
        var voterIds = MistakePlan.ids(plan.voterCount());
        var others = cluster.machines(voterIds.stream().filter(id -> id != survivor.id()).toList());
        int choice = engine.nextInt(6);
        if (choice == 0) {
            engine.trace("the other voters keep their metadata");
            return;
        } else if (choice >= 3) {
            engine.trace("the other voters are new machines");
            wipe(others);
        }
        others.forEach(voter -> voter.storeMetadata(null));
        startAll();
        operator.restoreVoters();
    }

    private void backUp() {
        if (cluster.quorum().leader().isPresent()) {
            operator.backUp();
        }
    }

    private void followAdvice() {
        remedies.apply(this::startAll);
        for (var id : cluster.partitions().keySet()) {
            if (cluster.quorum().leader().isPresent() && operator.followAdvice(id)) {
                ledger.onForcedRepair(id);
            }
        }
    }
}
