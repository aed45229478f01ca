// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import static dev.weir.mistakes.model.MistakeTopics.COMPACTED;
import static dev.weir.mistakes.model.MistakeTopics.PLAIN;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.mistakes.model.DamageLedger;
import dev.weir.mistakes.model.ExpectedRecords;
import dev.weir.mistakes.model.Mistake.Kind;
import dev.weir.mistakes.model.MistakeDriver;
import dev.weir.mistakes.model.MistakePlan;
import dev.weir.mistakes.model.MistakeRandom;
import dev.weir.mistakes.model.MistakeSequence;
import dev.weir.mistakes.model.StoredRecords;
import dev.weir.testkit.Await;
import dev.weir.testkit.FileTrees;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/// Runs one [MistakeScenario] on a cluster of real nodes, with writes before each step, and checks
/// the result.
final class MistakeRun implements MistakeDriver<Machine> {
    /// Three such records keep a throttled replica behind for a minute.
    private static final int LAG_RECORD_BYTES = 10_000;

    private static final Duration MAX_EXPIRY_TIME = Duration.ofSeconds(12);
    private static final Duration MAX_TIERING_TIME = Duration.ofSeconds(3);
    private static final Duration JOIN_TIME = Duration.ofSeconds(2);

    private final MistakeScenario scenario;
    private final MistakePlan plan;
    private final Path directory;
    private final long startNs = System.nanoTime();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final MistakeCluster cluster;
    private final Workload workload;
    private final DamageLedger ledger;
    private final OperatorCommands commands;
    private final ExpectedRecords expected = new ExpectedRecords();

    /// The random numbers of the current step.
    private SplittableRandom random;

    private int movedReplicas;

    /// @param violations empty if the sequence has passed
    /// @param events what the steps did and how the nodes responded
    record Result(
            List<String> violations, boolean hasDamagedCopy, Duration time, List<String> events) {}

    private MistakeRun(MistakeScenario scenario, Path directory) {
        this.scenario = scenario;
        this.directory = directory;
        plan = scenario.plan();
        random = new SplittableRandom(scenario.seed());
        cluster = new MistakeCluster(plan, directory, this::trace);
        workload = new Workload(cluster, scenario, expected);
        ledger = new DamageLedger(plan, this, expected);
        commands = new OperatorCommands(cluster, this::trace);
    }

    /// Runs a scenario in a new directory, which is deleted unless the sequence fails.
    static Result run(MistakeScenario scenario, Path directory) {
        return new MistakeRun(scenario, directory).run();
    }

    private Result run() {
        var violations = new ArrayList<String>();
        try (var _ = cluster) {
            form();
            new MistakeSequence<>(plan, this, ledger).run();
            trace("== end");
            random = new SplittableRandom(scenario.seed());
            startAll();
            cluster.removeThrottles();
            write();
            new ClusterInspector(
                            cluster, workload.topics(), expected, ledger, commands, this::trace)
                    .check()
                    .forEach(violation -> violations.add(violation.toString()));
        } catch (RuntimeException | AssertionError e) {
            var trace = new StringWriter();
            e.printStackTrace(new PrintWriter(trace));
            violations.add("EXCEPTION: " + trace);
        }
        if (violations.isEmpty()) {
            FileTrees.delete(directory);
        }
        return new Result(violations, ledger.hasDamagedCopy(), elapsed(), List.copyOf(events));
    }

    private void form() {
        cluster.machines().forEach(Machine::start);
        Await.await("the cluster forms")
                .pollInterval(Duration.ofMillis(50))
                .until(cluster::isSettled);
        saveCopies(0);
        Await.await("the topics exist")
                .until(() -> workload.createMissingTopics() && cluster.isSettled());
        write();
        if (expected.size() == 0) {
            throw new IllegalStateException("the new cluster has acknowledged no record");
        }
    }

    @Override
    public List<Machine> machines() {
        return cluster.machines();
    }

    @Override
    public List<Machine> voters() {
        return cluster.machines(plan.voterIds());
    }

    @Override
    public MistakeRandom random() {
        return MistakeRandom.of(random);
    }

    @Override
    public void prepareStep(int index) {
        long seed = scenario.stepSeeds().get(index);
        saveCopies(index + 1);
        write();
        // The other steps meet an upload in progress.
        if (scenario.isTiered() && seed % 3 != 0) {
            awaitTiering();
        }
        random = new SplittableRandom(seed);
    }

    @Override
    public void settle() {
        var _ = cluster.settle();
    }

    /// Writes to the partitions that take writes once the cluster has settled.
    private void write() {
        boolean isSettled = cluster.settle();
        var _ = workload.createMissingTopics();
        int before = expected.size();
        workload.writeRound();
        if (cluster.machines().stream().anyMatch(Machine::isRunning)) {
            ledger.setInSync(cluster.isInSync());
        }
        ledger.checkUnlinkedFiles();
        trace(
                "wrote %d records; settled: %b; %s"
                        .formatted(expected.size() - before, isSettled, describeCluster()));
    }

    /// Gives the records of the plain topic time to leave the disks.
    private void awaitTiering() {
        var _ =
                Polling.reaches(
                        MAX_TIERING_TIME,
                        () -> cluster.ready().stream().noneMatch(this::hasPlainRecords));
        var onlyRemote = RecordExport.inBucket(cluster.bucketDir());
        cluster.machines().forEach(machine -> onlyRemote.removeAll(StoredRecords.on(machine)));
        trace(onlyRemote.size() + " records are only in the bucket");
    }

    private boolean hasPlainRecords(Machine machine) {
        return StoredRecords.on(machine).stream()
                .anyMatch(value -> expected.partitionOf(value).startsWith(PLAIN));
    }

    private String describeCluster() {
        var partitions =
                cluster.view().stream()
                        .flatMap(
                                view ->
                                        workload.topics().stream()
                                                .flatMap(topic -> view.partitions(topic).stream()))
                        .map(
                                partition ->
                                        (partition.hasLeader() ? partition.getLeader() : "none")
                                                + ":"
                                                + partition.getIsrList())
                        .collect(Collectors.joining(" "));
        return "ready: "
                + cluster.ready().stream().map(Machine::id).toList()
                + "; leaders and ISRs: "
                + partitions;
    }

    @Override
    public void startAll() {
        ledger.checkUnlinkedFiles();
        var stopped = new ArrayList<>(cluster.machines());
        Collections.shuffle(stopped, new Random(random.nextLong()));
        stopped.removeIf(Machine::isRunning);
        if (random.nextInt(3) == 0 && stopped.size() > 2) {
            var early = stopped.subList(0, stopped.size() - 1);
            early.forEach(Machine::start);
            trace("node " + stopped.getLast().id() + " starts late");
            var _ = Polling.reaches(JOIN_TIME, () -> early.stream().allMatch(Machine::isReady));
        }
        stopped.forEach(Machine::start);
    }

    @Override
    public void crash(List<Machine> machines, boolean isPowerCut) {
        MistakeCluster.crash(machines, isPowerCut);
        ledger.checkUnlinkedFiles();
    }

    /// Makes nodes miss records and then copy them slowly, until the sequence ends.
    @Override
    public void lag(List<Machine> machines) {
        machines.forEach(machine -> cluster.throttle(machine.id()));
        crash(machines, false);
        var _ = cluster.settle();
        ledger.setInSync(false);
        for (int round = 0; round < 3; round++) {
            cluster.view().ifPresent(view -> workload.writePlain(view, LAG_RECORD_BYTES));
        }
        ledger.checkUnlinkedFiles();
    }

    @Override
    public int chooseCopy(int stepIndex) {
        var choices = new SplittableRandom(scenario.stepSeeds().get(stepIndex)).split();
        return choices.nextInt(4) == 0 ? 0 : choices.nextInt(stepIndex + 2);
    }

    /// Takes the copies of this number that later steps restore.
    private void saveCopies(int number) {
        for (int index = 0; index < plan.steps().size(); index++) {
            var step = plan.steps().get(index);
            if (step.kind() == Kind.RESTORE_OLDER_COPY && chooseCopy(index) == number) {
                cluster.machines(step.nodes())
                        .forEach(machine -> machine.copyTo(copyDir(machine, number)));
            }
        }
    }

    private Path copyDir(Machine machine, int number) {
        return directory.resolve("copy-" + number + "-of-node-" + machine.id());
    }

    @Override
    public void restoreCopy(Machine machine, int number) {
        FileTrees.copy(copyDir(machine, number), machine.dataDir());
    }

    @Override
    public Machine addClone(Machine original) {
        return cluster.cloneOf(original);
    }

    @Override
    public void runClones(List<Machine> clones) {
        try {
            clones.forEach(Machine::start);
            var _ =
                    Polling.reaches(
                            JOIN_TIME,
                            () ->
                                    clones.stream()
                                            .allMatch(
                                                    clone ->
                                                            clone.isReady() || !clone.isRunning()));
            trace(
                    "clones that have joined: "
                            + clones.stream().filter(Machine::isReady).map(Machine::id).toList());
        } finally {
            MistakeCluster.crash(clones, false);
        }
    }

    @Override
    public void expireTombstones() {
        cluster.removeThrottles();
        var _ = cluster.settle();
        ledger.setInSync(cluster.isInSync());
        for (var partition :
                cluster.view().map(view -> view.partitions(COMPACTED)).orElse(List.of())) {
            var keys = workload.deleteKeys(partition);
            boolean isExpired =
                    !keys.isEmpty()
                            && partition.getIsrCount() == partition.getReplicasCount()
                            && Polling.reaches(
                                    MAX_EXPIRY_TIME,
                                    () ->
                                            !workload.update(partition)
                                                    || hasRemoved(partition, keys));
            trace(
                    "deleted %s; tombstones removed: %b"
                            .formatted(keys, isExpired && hasRemoved(partition, keys)));
        }
        ledger.checkUnlinkedFiles();
    }

    private boolean hasRemoved(PartitionDescription partition, List<String> keys) {
        return ReplicaReader.read(cluster.machine(partition.getLeader()), COMPACTED, partition)
                .filter(content -> keys.stream().noneMatch(content.values()::containsKey))
                .isPresent();
    }

    /// Runs the backup up to three times, as a timer does.
    @Override
    public void backUp() {
        for (int runs = random.nextInt(1, 4); runs > 0; runs--) {
            if (cluster.isSettled()) {
                commands.backUp();
            }
        }
    }

    @Override
    public boolean recoverQuorum(Machine survivor, boolean isAfterRollback) {
        return commands.recoverQuorum(survivor, isAfterRollback);
    }

    @Override
    public void restoreVoters() {
        if (plan.voterCount() > 1
                && Polling.reaches(
                        JOIN_TIME.multipliedBy(2),
                        () -> voters().stream().allMatch(Machine::isReady))) {
            commands.setVoters(plan.voterIds());
        }
    }

    @Override
    public SortedMap<Path, List<Integer>> replicaAssignments(Machine machine) {
        var assignments = new TreeMap<Path, List<Integer>>();
        for (var view : MistakeCluster.viewOf(machine).stream().toList()) {
            view.ownReplicas()
                    .forEach((path, each) -> assignments.put(path, each.getReplicasList()));
        }
        return assignments;
    }

    @Override
    public boolean movesReplicasAside() {
        return true;
    }

    @Override
    public void moveAside(Machine machine, Path replica) {
        var target = cluster.asideDir().resolve(Integer.toString(++movedReplicas));
        FileTrees.unchecked(() -> Files.createDirectories(target));
        FileTrees.move(replica, target.resolve(replica.getFileName()));
    }

    @Override
    public List<String> forceRepairs() {
        var repaired = new ArrayList<String>();
        for (var view : cluster.view().stream().toList()) {
            for (var topic : workload.topics()) {
                for (var partition : view.partitions(topic)) {
                    if (commands.followAdvice(view, topic, partition.getPartition())) {
                        repaired.add(Workload.nameOf(topic, partition));
                    }
                }
            }
        }
        return repaired;
    }

    @Override
    public void removeExternalCopies(Set<String> values) {
        values.removeAll(RecordExport.outsideNodes(cluster));
    }

    private Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - startNs);
    }

    @Override
    public void trace(String line) {
        events.add("%5d ms %s".formatted(elapsed().toMillis(), line.replace(directory + "/", "")));
    }
}
