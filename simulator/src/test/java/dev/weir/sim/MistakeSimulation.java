// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.mistakes.model.DamageLedger;
import dev.weir.mistakes.model.ExpectedRecords;
import dev.weir.mistakes.model.Mistake;
import dev.weir.mistakes.model.MistakeDriver;
import dev.weir.mistakes.model.MistakePlan;
import dev.weir.mistakes.model.MistakeRandom;
import dev.weir.mistakes.model.MistakeSequence;
import dev.weir.mistakes.model.MistakeTopics;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Simulates a cluster through a [MistakeSequence]. It writes records before each mistake, and
/// finally uses [MistakeInspector] to check that the data is safe. `OperatorMistakesTest` applies
/// the same model to real nodes.
///
/// The data directories, broker lifecycles, controller and health evaluation use production code.
/// The disks, the network, the Raft log and the operator's commands are simulated.
final class MistakeSimulation implements MistakeDriver<MistakeMachine> {
    private static final int JOIN_MS = 600;
    private static final int MAX_EXPIRY_ROUNDS = 8;

    private final SimulationEngine engine;
    private final MistakeRandom random;
    private final MistakePlan plan;
    private final MistakeCounters counters = new MistakeCounters();
    private final MistakeCluster cluster;
    private final MistakeWorkload workload;
    private final MistakeOperator operator;
    private final ExpectedRecords expected = new ExpectedRecords();
    private final DamageLedger ledger;

    /// The snapshots of all machines: one from before the topics, and one from before each step.
    private final List<List<MistakeMachine.Copy>> copies = new ArrayList<>();

    private MistakeSimulation(long seed, boolean isTracing) {
        engine = new SimulationEngine(seed, isTracing);
        random = new EngineRandom(engine);
        plan = MistakePlan.generate(random);
        cluster = new MistakeCluster(engine, plan, counters);
        workload = new MistakeWorkload(cluster, expected);
        operator = new MistakeOperator(cluster);
        ledger = new DamageLedger(plan, this, expected);
    }

    /// Takes every choice from the simulation's only source of randomness.
    private record EngineRandom(SimulationEngine engine) implements MistakeRandom {
        @Override
        public int nextInt(int bound) {
            return engine.nextInt(bound);
        }

        @Override
        public boolean nextBoolean() {
            return engine.chance(500);
        }

        @Override
        public int nextIndex(int size) {
            return engine.nextInt(size);
        }
    }

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new MistakeSimulation(seed, isTracing).run(seed);
    }

    private SimulationResult run(long seed) {
        InvariantViolation violation = null;
        try {
            form();
            var sequence = new MistakeSequence<>(plan, this, ledger);
            sequence.run();
            counters.joinedFormations += sequence.joinedFormations();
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
        if (expected.size() == 0 || !cluster.isInSync()) {
            throw new InvariantViolation("STUCK", "the new cluster takes no writes");
        }
    }

    private void finish() {
        engine.trace("== end");
        cluster.endLag();
        startAll();
        write();
        var inspector = new MistakeInspector(cluster, operator, expected, ledger);
        inspector.check();
        counters.seedsWithDamagedCopy += ledger.hasDamagedCopy() ? 1 : 0;
        counters.seedsWithDestroyedRecord += ledger.hasDestroyedRecord() ? 1 : 0;
        counters.seedsReadableDespiteDamage +=
                (ledger.isDamageTolerable() && ledger.hasDamagedNode()) ? 1 : 0;
        counters.healthySeeds += inspector.isHealthy() ? 1 : 0;
        if (cluster.processes().stream().anyMatch(it -> !it.data().quarantine().list().isEmpty())) {
            counters.seedsWithQuarantine++;
        }
        inspector.checkAfterOneDay();
    }

    @Override
    public List<MistakeMachine> machines() {
        return cluster.machines();
    }

    @Override
    public List<MistakeMachine> voters() {
        return cluster.machines(cluster.quorum().voterIds());
    }

    @Override
    public MistakeRandom random() {
        return random;
    }

    @Override
    public void trace(String line) {
        engine.trace(line);
    }

    @Override
    public void prepareStep(int index) {
        saveCopies();
        write();
        // The checkpoints are written once a second, and files are checked every five.
        cluster.runFor(engine.chance(30) ? 5_100 : engine.pick(0, 0, 0, 60, 60, 1_100));
    }

    @Override
    public void settle() {
        cluster.settle();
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

    @Override
    public void startAll() {
        ledger.checkUnlinkedFiles();
        var stopped = new ArrayList<>(cluster.machines());
        stopped.removeIf(MistakeMachine::isRunning);
        while (!stopped.isEmpty()) {
            start(stopped.remove(engine.nextInt(stopped.size())));
            cluster.runFor(
                    stopped.size() == 1 && engine.chance(333) ? JOIN_MS : engine.nextInt(20));
        }
    }

    @Override
    public void crash(List<MistakeMachine> machines, boolean isPowerCut) {
        ledger.crash(
                machines,
                () ->
                        machines.forEach(
                                isPowerCut ? MistakeMachine::cutPower : MistakeMachine::crash));
        if (isPowerCut) {
            cluster.partitions()
                    .forEach(
                            (id, state) ->
                                    ledger.onTearingPowerCut(
                                            id.directoryName(),
                                            state.replicas(),
                                            state::isInIsrOrElr));
        }
    }

    /// Cuts the power, in half of the cases while records are being written.
    @Override
    public void cutPower(List<MistakeMachine> machines) {
        if (engine.chance(500)) {
            machines.stream()
                    .filter(MistakeMachine::isRunning)
                    .forEach(machine -> machine.cutPowerAfter(1 + engine.nextInt(12)));
            workload.beginRound();
            cluster.runFor(engine.nextInt(12));
        }
        crash(machines, true);
    }

    @Override
    public void lag(List<MistakeMachine> machines) {
        machines.forEach(machine -> cluster.beginLag(machine.id()));
        crash(machines, false);
        write();
        ledger.setInSync(false);
    }

    @Override
    public void resetVoters() {
        cluster.quorum().setVoters(plan.voterIds());
    }

    private void saveCopies() {
        if (plan.steps().stream().anyMatch(it -> it.kind() == Mistake.Kind.RESTORE_OLDER_COPY)) {
            workload.duringTransaction(
                    () ->
                            copies.add(
                                    cluster.machines().stream()
                                            .map(MistakeMachine::copy)
                                            .toList()));
        }
    }

    @Override
    public int chooseCopy(int stepIndex) {
        return engine.nextInt(copies.size());
    }

    @Override
    public void restoreCopy(MistakeMachine machine, int number) {
        machine.restore(copies.get(number).get(machine.id() - 1));
    }

    @Override
    public MistakeMachine addClone(MistakeMachine original) {
        return cluster.addClone(original);
    }

    @Override
    public void runClones(List<MistakeMachine> clones) {
        clones.forEach(this::start);
        cluster.await(
                JOIN_MS, () -> clones.stream().allMatch(it -> it.isReady() || !it.isRunning()));
        counters.joinedClones += clones.stream().filter(MistakeMachine::isReady).count();
    }

    @Override
    public void removeClones() {
        cluster.removeClones();
    }

    /// Also waits until the leader has removed some transaction markers.
    @Override
    public void expireTombstones() {
        cluster.endLag();
        cluster.settle();
        ledger.setInSync(cluster.isInSync());
        var id = workload.partitionOf(MistakeTopics.COMPACTED).orElse(null);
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

    @Override
    public void backUp() {
        if (cluster.quorum().leader().isPresent()) {
            operator.backUp();
        }
    }

    @Override
    public boolean recoverQuorum(MistakeMachine survivor, boolean isAfterRollback) {
        return operator.recoverQuorum(survivor, isAfterRollback);
    }

    @Override
    public void restoreVoters() {
        operator.restoreVoters();
    }

    @Override
    public SortedMap<Path, List<Integer>> replicaAssignments(MistakeMachine machine) {
        var assignments = new TreeMap<Path, List<Integer>>();
        cluster.partitions()
                .forEach(
                        (id, state) ->
                                assignments.put(
                                        machine.dataDir().resolve(id.directoryName()),
                                        state.replicas()));
        return assignments;
    }

    @Override
    public boolean movesReplicasAside() {
        return engine.chance(500);
    }

    @Override
    public void moveAside(MistakeMachine machine, Path directory) {
        operator.moveAside(machine, directory);
    }

    @Override
    public List<String> forceRepairs() {
        var repaired = new ArrayList<String>();
        for (var id : cluster.partitions().keySet()) {
            if (cluster.quorum().leader().isPresent() && operator.followAdvice(id)) {
                repaired.add(id.directoryName());
            }
        }
        return repaired;
    }

    @Override
    public void removeExternalCopies(Set<String> values) {
        values.removeIf(operator::hasCopy);
    }
}
