// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.log.journal.JournalFile;
import dev.weir.mistakes.Mistake.Kind;
import dev.weir.testkit.Await;
import dev.weir.testkit.FileTrees;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/// Runs one sequence of operator mistakes ([MistakePlan]) on a cluster of its own, with writes
/// before each step, and checks the result.
final class MistakeSequence {
    /// Three such records keep a throttled replica behind for a minute.
    private static final int LAG_RECORD_BYTES = 10_000;

    private static final Duration MAX_EXPIRY_TIME = Duration.ofSeconds(12);
    private static final Duration MAX_TIERING_TIME = Duration.ofSeconds(3);
    private static final Duration JOIN_TIME = Duration.ofSeconds(2);

    private final MistakePlan plan;
    private final Path directory;
    private final long startNs = System.nanoTime();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final MistakeCluster cluster;
    private final Workload workload;
    private final DamageLedger ledger;
    private final OperatorCommands commands;
    private final TimelineRemedies remedies;

    /// @param violations empty if the sequence has passed
    /// @param events what the steps did and how the nodes responded
    record Result(
            MistakePlan plan,
            List<String> violations,
            boolean hasDamagedCopy,
            Duration time,
            List<String> events) {}

    private MistakeSequence(MistakePlan plan, Path directory) {
        this.plan = plan;
        this.directory = directory;
        cluster = new MistakeCluster(plan, directory, this::log);
        workload = new Workload(cluster, plan);
        ledger = new DamageLedger(cluster, workload, this::log);
        commands = new OperatorCommands(cluster, this::log);
        remedies = new TimelineRemedies(plan, cluster, ledger, commands, this::log);
    }

    /// Runs a plan in a new directory, which is deleted unless the sequence fails.
    static Result run(MistakePlan plan, Path directory) {
        return new MistakeSequence(plan, directory).run();
    }

    private Result run() {
        var violations = new ArrayList<String>();
        try (var _ = cluster) {
            form();
            for (int index = 0; index < plan.steps().size(); index++) {
                runStep(index);
            }
            log("end");
            startAll(new SplittableRandom(plan.seed()));
            cluster.removeThrottles();
            write();
            violations.addAll(
                    new MistakeChecker(plan, cluster, workload, ledger, commands, this::log)
                            .check());
        } catch (RuntimeException | AssertionError e) {
            var trace = new StringWriter();
            e.printStackTrace(new PrintWriter(trace));
            violations.add("EXCEPTION: " + trace);
        }
        if (violations.isEmpty()) {
            FileTrees.delete(directory);
        }
        return new Result(
                plan, violations, ledger.hasDamagedCopy(), elapsed(), List.copyOf(events));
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
        if (workload.expected().isEmpty()) {
            throw new IllegalStateException("the new cluster has acknowledged no record");
        }
    }

    private void runStep(int index) {
        var step = plan.steps().get(index);
        saveCopies(index + 1);
        write();
        // The other steps meet an upload in progress.
        if (plan.isTiered() && step.seed() % 3 != 0) {
            awaitTiering();
        }
        log("step " + (index + 1) + ": " + step);
        var random = new SplittableRandom(step.seed());
        var machines = cluster.machines(step.nodes());
        Runnable action =
                switch (step.kind()) {
                    case CRASH -> () -> crash(machines, false);
                    case CUT_POWER -> () -> crash(machines, true);
                    case LAG -> () -> lag(machines);
                    case WIPE -> () -> wipe(machines);
                    case RESTORE_OLDER_COPY -> () -> restore(machines, restoredCopy(index));
                    case CLONE -> () -> runClones(machines, random);
                    case DELETE_FILE -> () -> deleteFiles(machines, random);
                    case CORRUPT_FILE -> () -> corruptFiles(machines, random);
                    case EXPIRE_TOMBSTONES -> this::expireTombstones;
                    case RECOVER_QUORUM -> () -> recoverQuorum(machines.getFirst(), random);
                    case FORM_AGAIN -> () -> wipe(cluster.machines());
                    case RUN_BACKUP -> () -> backUp(random);
                    case FOLLOW_ADVICE -> () -> followAdvice(random);
                };
        action.run();
        if (step.startsNodes()) {
            startAll(random);
        }
    }

    /// Writes to the partitions that take writes once the cluster has settled.
    private void write() {
        boolean isSettled = cluster.settle();
        var _ = workload.createMissingTopics();
        int before = workload.expected().size();
        workload.writeRound();
        if (cluster.machines().stream().anyMatch(Machine::isRunning)) {
            ledger.setInSync(cluster.isInSync());
        }
        ledger.checkUnlinkedFiles();
        log(
                "wrote %d records; settled: %b; %s"
                        .formatted(
                                workload.expected().size() - before, isSettled, describeCluster()));
    }

    /// Gives the records of the plain topic time to leave the disks.
    private void awaitTiering() {
        var _ =
                Polling.reaches(
                        MAX_TIERING_TIME,
                        () ->
                                cluster.ready().stream()
                                        .flatMap(
                                                machine ->
                                                        StoredRecords.below(machine.dataDir())
                                                                .stream())
                                        .noneMatch(
                                                id ->
                                                        workload.expected()
                                                                .getOrDefault(id, "")
                                                                .startsWith(Workload.PLAIN)));
        var onlyRemote = StoredRecords.inBucket(cluster.bucketDir());
        cluster.machines()
                .forEach(machine -> onlyRemote.removeAll(StoredRecords.below(machine.dataDir())));
        log(onlyRemote.size() + " records are only in the bucket");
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

    /// Starts the stopped nodes in a random order. In some cases the last one starts late.
    private void startAll(SplittableRandom random) {
        ledger.checkUnlinkedFiles();
        var stopped = new ArrayList<>(cluster.machines());
        Collections.shuffle(stopped, new Random(random.nextLong()));
        stopped.removeIf(Machine::isRunning);
        if (random.nextInt(3) == 0 && stopped.size() > 2) {
            var early = stopped.subList(0, stopped.size() - 1);
            early.forEach(Machine::start);
            log("node " + stopped.getLast().id() + " starts late");
            var _ = Polling.reaches(JOIN_TIME, () -> early.stream().allMatch(Machine::isReady));
        }
        stopped.forEach(Machine::start);
    }

    private void crash(List<Machine> machines, boolean isPowerCut) {
        MistakeCluster.crash(machines, isPowerCut);
        ledger.checkUnlinkedFiles();
    }

    /// Makes nodes miss records and then copy them slowly, until the sequence ends.
    private void lag(List<Machine> machines) {
        machines.forEach(machine -> cluster.throttle(machine.id()));
        crash(machines, false);
        var _ = cluster.settle();
        ledger.setInSync(false);
        for (int round = 0; round < 3; round++) {
            cluster.view().ifPresent(view -> workload.writePlain(view, LAG_RECORD_BYTES));
        }
        ledger.checkUnlinkedFiles();
    }

    private void wipe(List<Machine> machines) {
        crash(machines, false);
        ledger.damage(
                machines, () -> machines.forEach(machine -> FileTrees.delete(machine.dataDir())));
    }

    /// Returns the number of the copy that a step restores. Copy 0 predates the topics, and copy N
    /// the writes before step N.
    private int restoredCopy(int index) {
        var random = new SplittableRandom(plan.steps().get(index).seed()).split();
        return random.nextInt(4) == 0 ? 0 : random.nextInt(index + 2);
    }

    /// Takes the copies of this number that later steps restore.
    private void saveCopies(int number) {
        for (int index = 0; index < plan.steps().size(); index++) {
            var step = plan.steps().get(index);
            if (step.kind() == Kind.RESTORE_OLDER_COPY && restoredCopy(index) == number) {
                cluster.machines(step.nodes())
                        .forEach(machine -> machine.copyTo(copyDir(machine, number)));
            }
        }
    }

    private Path copyDir(Machine machine, int number) {
        return directory.resolve("copy-" + number + "-of-node-" + machine.id());
    }

    private void restore(List<Machine> machines, int number) {
        log(number == 0 ? "the copy predates the topics" : "the copy predates step " + number);
        crash(machines, true);
        ledger.damage(
                machines,
                () ->
                        machines.forEach(
                                machine ->
                                        FileTrees.copy(
                                                copyDir(machine, number), machine.dataDir())));
    }

    /// Runs second processes from copies of the nodes' disks for a while, and then deletes them.
    private void runClones(List<Machine> originals, SplittableRandom random) {
        var clones = originals.stream().map(cluster::cloneOf).toList();
        if (random.nextBoolean()) {
            log("the originals crash");
            crash(originals, false);
        }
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
            log(
                    "clones that have joined: "
                            + clones.stream().filter(Machine::isReady).map(Machine::id).toList());
        } finally {
            MistakeCluster.crash(clones, false);
        }
        ledger.damage(clones, () -> clones.forEach(clone -> FileTrees.delete(clone.dataDir())));
    }

    private void deleteFiles(List<Machine> machines, SplittableRandom random) {
        boolean keepsRunning = random.nextInt(3) == 0;
        if (!keepsRunning) {
            crash(machines, random.nextBoolean());
        }
        machines.forEach(Machine::awaitStopped);
        var deleted = new ArrayList<Path>();
        ledger.damage(
                machines,
                () -> {
                    for (var machine : machines) {
                        // The crash of a simulated machine does not cover its metadata directory.
                        FileDamage.choose(
                                        machine.dataDir(),
                                        random,
                                        file ->
                                                !machine.isRunning()
                                                        || !file.startsWith(machine.metadataDir()))
                                .ifPresent(
                                        file -> {
                                            FileTrees.delete(file);
                                            deleted.add(file);
                                            log(
                                                    "deleted "
                                                            + directory.relativize(file)
                                                            + (machine.isRunning()
                                                                    ? " while the node runs"
                                                                    : ""));
                                        });
                    }
                });
        if (!keepsRunning && deleted.stream().allMatch(file -> file.endsWith(JournalFile.NAME))) {
            ledger.onDetectableDamage();
        }
    }

    private void corruptFiles(List<Machine> machines, SplittableRandom random) {
        crash(machines, random.nextBoolean());
        ledger.damage(
                machines,
                () -> {
                    for (var machine : machines) {
                        FileDamage.choose(machine.dataDir(), random, _ -> true)
                                .ifPresent(
                                        file ->
                                                log(
                                                        FileDamage.corrupt(file, random)
                                                                + " in "
                                                                + directory.relativize(file)));
                    }
                });
    }

    /// Deletes keys, and writes until the leader has removed their tombstones. It keeps them while
    /// any replica is out of sync.
    private void expireTombstones() {
        cluster.removeThrottles();
        var _ = cluster.settle();
        ledger.setInSync(cluster.isInSync());
        for (var partition :
                cluster.view().map(view -> view.partitions(Workload.COMPACTED)).orElse(List.of())) {
            var keys = workload.deleteKeys(partition);
            boolean isExpired =
                    !keys.isEmpty()
                            && partition.getIsrCount() == partition.getReplicasCount()
                            && Polling.reaches(
                                    MAX_EXPIRY_TIME,
                                    () ->
                                            !workload.update(partition)
                                                    || hasRemoved(partition, keys));
            log(
                    "deleted %s; tombstones removed: %b"
                            .formatted(keys, isExpired && hasRemoved(partition, keys)));
        }
        ledger.checkUnlinkedFiles();
    }

    private boolean hasRemoved(PartitionDescription partition, List<String> keys) {
        return ReplicaContent.read(
                        cluster.machine(partition.getLeader()), Workload.COMPACTED, partition)
                .filter(content -> keys.stream().noneMatch(content.records()::containsKey))
                .isPresent();
    }

    /// Follows the disaster recovery guide. The other voters are new machines or keep their
    /// records, and in some cases the operator forgets to remove their metadata.
    private void recoverQuorum(Machine survivor, SplittableRandom random) {
        crash(cluster.machines(), false);
        if (!commands.recoverQuorum(survivor)) {
            return;
        }
        ledger.onForcedRecovery();
        var others =
                cluster.machines(
                        plan.voterIds().stream().filter(id -> id != survivor.id()).toList());
        int choice = random.nextInt(6);
        if (choice == 0) {
            log("the other voters keep their metadata");
            return;
        } else if (choice < 3) {
            log("the other voters keep their records");
            others.forEach(voter -> FileTrees.delete(voter.metadataDir()));
        } else {
            log("the other voters are new machines");
            wipe(others);
        }
        startAll(random);
        if (Polling.reaches(
                JOIN_TIME.multipliedBy(2), () -> cluster.ready().size() == plan.nodeCount())) {
            commands.setVoters(plan.voterIds());
        }
    }

    /// Runs the backup up to three times, as a timer does.
    private void backUp(SplittableRandom random) {
        for (int runs = random.nextInt(1, 4); runs > 0; runs--) {
            if (cluster.isSettled()) {
                commands.backUp();
            }
        }
    }

    private void followAdvice(SplittableRandom random) {
        remedies.apply(() -> startAll(random));
        cluster.view()
                .ifPresent(
                        view -> {
                            for (var topic : workload.topics()) {
                                for (var partition : view.partitions(topic)) {
                                    if (commands.followAdvice(
                                            view, topic, partition.getPartition())) {
                                        ledger.onForcedRepair(
                                                topic + "-" + partition.getPartition());
                                    }
                                }
                            }
                        });
    }

    private Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - startNs);
    }

    private void log(String event) {
        events.add("%5d ms %s".formatted(elapsed().toMillis(), event.replace(directory + "/", "")));
    }
}
