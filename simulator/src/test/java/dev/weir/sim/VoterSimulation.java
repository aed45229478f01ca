// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Simulates a metadata quorum of three or five voters whose disks are restored from backups and
/// cloned, amid crashes, pauses and network partitions (ADR 0024).
///
/// In most seeds a disk is restored only if every other voter has recorded a later start of that
/// voter, and nothing may be lost. In the others any backup is restored at any time. The history
/// may then fork, but no voter may lose or mix its entries, and the fork must be reported. The
/// invariants are:
/// - `LOST`: every leader has every committed entry, and no index is committed twice.
/// - `VOTE`: a term has one leader, and in a quorum of three each voter votes for one candidate per
///   term.
/// - `CLONE`: a copy at another address is never elected.
/// - `FALSE`: no voter is found stale or diverged without a cause.
/// - `MIXED`: a follower keeps its committed entries, and its log is a copy of its leader's.
/// - `SILENT`: voters whose committed entries differ both report it.
/// - `STUCK`: once the faults end and an operator has chosen a history, all voters agree and none
///   is stale.
final class VoterSimulation {

    private static final long FAULTS_END_MS = 25_000;
    private static final long SETTLE_MS = 12_000;

    /// One voter's host.
    private static final class Host {
        final String name;
        final List<SimRaftStorage> backups = new ArrayList<>();
        SimRaftStorage disk = new SimRaftStorage();
        @Nullable SimRaftVoter process;
        long isolatedUntilMs;
        long pausedUntilMs;
        boolean wasRestored;

        /// Whether the disk was restored and has not recovered since.
        boolean isBehindBackup;

        Host(String name) {
            this.name = name;
        }
    }

    private final SimulationEngine engine;
    private final VoterCounters counters = new VoterCounters();
    private final SortedMap<String, Host> hosts = new TreeMap<>();
    private final SortedMap<String, String> addresses = new TreeMap<>();
    private final Map<String, Long> partitionedUntilMs = new HashMap<>();
    private final List<SimRaftStorage.Entry> committed = new ArrayList<>();
    private final Map<String, String> votes = new HashMap<>();
    private final Set<Long> ledTerms = new HashSet<>();
    private final boolean mayFork;

    /// Whether most faults are rollbacks. Random faults alone fork the history too rarely.
    private final boolean favorsRollbacks;

    private final int leaderTimeoutMs;
    private @Nullable SimRaftVoter clone;
    private boolean isWriting = true;
    private int lastEntryId;

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new VoterSimulation(seed, isTracing).run(seed);
    }

    private VoterSimulation(long seed, boolean isTracing) {
        engine = new SimulationEngine(seed, isTracing);
        favorsRollbacks = seed % 4 == 3;
        mayFork = engine.nextInt(3) == 0 || favorsRollbacks;
        leaderTimeoutMs = engine.pick(800, 5_000);
        for (int id = engine.pick(3, 3, 5); id > 0; id--) {
            hosts.put("n" + id, new Host("n" + id));
            addresses.put("n" + id, "host" + id);
        }
    }

    private SimulationResult run(long seed) {
        InvariantViolation violation = null;
        try {
            hosts.values().forEach(this::start);
            engine.schedule(500, "fault", this::injectRandomFault);
            runFor(FAULTS_END_MS + SETTLE_MS);
            chooseHistory();
            isWriting = false;
            runFor(SETTLE_MS);
            checkAgreement();
        } catch (InvariantViolation e) {
            violation = e;
        } catch (RuntimeException | Error e) {
            violation = new InvariantViolation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        var plan = hosts.size() + " voters" + (mayFork ? ", any backup" : "");
        return new SimulationResult(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                plan,
                trace);
    }

    private void runFor(long ms) {
        long endMs = engine.nowMs() + ms;
        while (engine.step(endMs)) {
            // The events check the invariants themselves.
        }
    }

    private void injectRandomFault() {
        if (engine.nowMs() > FAULTS_END_MS) {
            return;
        }
        engine.schedule(engine.nextInt(1_200), "fault", this::injectRandomFault);
        var host = anyHost();
        int forMs = engine.pick(50, 700, 2_000, 4_000);
        if (favorsRollbacks && engine.nextInt(2) == 0) {
            rollBackWhileAbsent(host, anyHost());
            return;
        }
        switch (engine.nextInt(9)) {
            case 0 -> host.isolatedUntilMs = engine.nowMs() + forMs;
            case 1 -> partitionLink(host.name, anyHost().name, forMs);
            case 2 -> host.pausedUntilMs = engine.nowMs() + forMs;
            case 3, 4 -> {
                host.backups.add(host.disk.copy());
                stopFor(host, forMs);
            }
            case 5 -> startClone(host);
            case 6 -> rollBackWhileAbsent(host, anyHost());
            default -> restore(host);
        }
    }

    private Host anyHost() {
        return List.copyOf(hosts.values()).get(engine.nextInt(hosts.size()));
    }

    private void start(Host host) {
        if (host.process == null) {
            engine.trace(host.name + " starts");
            host.process = new SimRaftVoter(this, host.name, host.disk);
        }
    }

    private void stopFor(Host host, int ms) {
        if (host.process != null) {
            engine.trace(host.name + " stops");
            host.process.stop();
            host.process = null;
        }
        engine.schedule(ms, "start", () -> start(host));
    }

    private void startClone(Host host) {
        if (clone != null) {
            clone.stop();
        }
        counters.clones++;
        engine.trace("a clone of " + host.name + " starts");
        clone = new SimRaftVoter(this, host.name, host.disk.copy());
    }

    /// Pauses `absent` while the others make progress, and then rolls back the disk of `host`.
    /// Often only these two can then form a majority.
    private void rollBackWhileAbsent(Host host, Host absent) {
        var backup = host.disk.copy();
        if (!mayFork) {
            stopFor(host, 50);
        }
        int absentMs = engine.pick(1_000, 2_500);
        engine.schedule(500, "absent", () -> absent.pausedUntilMs = engine.nowMs() + absentMs);
        engine.schedule(
                500 + absentMs,
                "roll back",
                () -> {
                    restore(host, backup);
                    for (var other : hosts.values()) {
                        if (!other.equals(host) && !other.equals(absent) && engine.nextInt(4) > 0) {
                            var isolated =
                                    engine.nextInt(2) == 0
                                            ? List.of(host, absent)
                                            : List.of(absent);
                            isolated.forEach(one -> partitionLink(one.name, other.name, 3_000));
                        }
                    }
                });
    }

    private void partitionLink(String one, String other, int forMs) {
        partitionedUntilMs.put(link(one, other), engine.nowMs() + forMs);
    }

    private void restore(Host host) {
        if (!host.backups.isEmpty()) {
            restore(host, host.backups.get(engine.nextInt(host.backups.size())));
        }
    }

    private void restore(Host host, SimRaftStorage backup) {
        boolean isRecognizable = isRecognizable(host, backup);
        long behind = hosts.values().stream().filter(other -> other.isBehindBackup).count();
        if (!mayFork && (!isRecognizable || behind >= hosts.size() - majority())) {
            return;
        }
        counters.restores++;
        counters.undetectableRestores += isRecognizable ? 0 : 1;
        stopFor(host, engine.pick(100, 300, 1_500));
        engine.trace(host.name + " is restored to " + backup.last() + ", term " + backup.term);
        host.disk = backup.copy();
        host.wasRestored = true;
        host.isBehindBackup = true;
        if (engine.nextInt(4) == 0) {
            stopFor(anyHost(), engine.pick(2_000, 4_000));
        }
        engine.schedule(500, "recovered?", () -> awaitRecovery(host));
    }

    private boolean isRecognizable(Host host, SimRaftStorage backup) {
        return hosts.values().stream()
                .filter(other -> !other.equals(host))
                .map(other -> other.disk.state.peerStarts().get(host.name))
                .allMatch(start -> start != null && !backup.state.starts().contains(start));
    }

    private void awaitRecovery(Host host) {
        var process = host.process;
        if (process != null
                && process.admission.peers().keySet().stream()
                        .allMatch(process.admission::isSettledWith)) {
            host.isBehindBackup = false;
        } else {
            engine.schedule(200, "recovered?", () -> awaitRecovery(host));
        }
    }

    /// Follows the runbook: keeps one voter's history and discards that of every other voter.
    private void chooseHistory() {
        boolean isReported = false;
        for (var host : hosts.values()) {
            for (var other : hosts.values()) {
                boolean reports = process(host.name).admission.divergence(other.name).isPresent();
                isReported |= reports;
                if (!reports && host.disk.contradicts(other.disk) && isInContact(host, other)) {
                    throw new InvariantViolation(
                            "SILENT", host.name + " differs from " + other.name);
                }
            }
        }
        if (!isReported) {
            return;
        }
        counters.discards++;
        var kept = anyHost();
        engine.trace("the history of " + kept.name + " is kept");
        for (var host : hosts.values()) {
            stopFor(host, 100 + engine.nextInt(2_000));
            if (!host.equals(kept)) {
                var state = host.disk.state.withoutLog();
                host.disk = new SimRaftStorage();
                host.disk.state = state;
                host.wasRestored = true;
            }
        }
    }

    /// Returns whether one of the two is a leader. Followers of different leaders never contact
    /// each other.
    private boolean isInContact(Host host, Host other) {
        return process(host.name).isLeader() || process(other.name).isLeader();
    }

    private void checkAgreement() {
        var first = hosts.firstEntry().getValue().disk;
        for (var host : hosts.values()) {
            var disk = host.disk;
            if (disk.state.isStale()
                    || !disk.state.divergences().isEmpty()
                    || !disk.log.equals(first.log)
                    || disk.commitIndex != disk.log.size() - 1) {
                throw new InvariantViolation(
                        "STUCK", host.name + " is at " + disk.last() + " with " + disk.state);
            }
        }
    }

    SimulationEngine engine() {
        return engine;
    }

    VoterCounters counters() {
        return counters;
    }

    SortedMap<String, String> addresses() {
        return addresses;
    }

    int majority() {
        return hosts.size() / 2 + 1;
    }

    /// Returns how long a leader keeps leading without responses from a majority.
    int leaderTimeoutMs() {
        return leaderTimeoutMs;
    }

    boolean isWriting() {
        return isWriting;
    }

    int nextEntryId() {
        return ++lastEntryId;
    }

    private Host host(String name) {
        return Objects.requireNonNull(hosts.get(name));
    }

    /// Returns the process at a voter's address, which must be running.
    SimRaftVoter process(String name) {
        return Objects.requireNonNull(host(name).process);
    }

    boolean isPaused(String name) {
        return host(name).pausedUntilMs > engine.nowMs();
    }

    private static String link(String one, String other) {
        return one.compareTo(other) < 0 ? one + other : other + one;
    }

    private boolean isConnected(SimRaftVoter process) {
        return process.isUp()
                && (process.equals(clone)
                        || (host(process.name).isolatedUntilMs <= engine.nowMs()
                                && !isPaused(process.name)));
    }

    private boolean isLinked(SimRaftVoter one, SimRaftVoter other) {
        return isConnected(one)
                && isConnected(other)
                && partitionedUntilMs.getOrDefault(link(one.name, other.name), 0L)
                        <= engine.nowMs();
    }

    /// Returns whether a process can reach the one at a voter's address.
    boolean reaches(SimRaftVoter from, String name) {
        var target = host(name).process;
        return target != null && isLinked(from, target);
    }

    /// Sends a request to the process at a voter's address.
    void send(SimRaftVoter from, String name, Consumer<SimRaftVoter> request) {
        var target = host(name).process;
        if (target != null) {
            reply(from, target, () -> request.accept(target));
        }
    }

    /// Delivers a message over an existing connection, unless that breaks first.
    void reply(SimRaftVoter from, SimRaftVoter to, Runnable message) {
        engine.schedule(
                1 + engine.nextInt(30),
                "message",
                () -> {
                    if (isLinked(from, to)) {
                        message.run();
                    }
                });
    }

    void onStale(SimRaftVoter voter) {
        engine.trace(voter.name + " is stale");
        if (voter.equals(clone)) {
            return;
        }
        counters.staleDisksFound++;
        if (!host(voter.name).wasRestored) {
            throw new InvariantViolation("FALSE", voter.name + " was found stale");
        }
    }

    void onDivergence(SimRaftVoter voter, String peer) {
        counters.divergences++;
        if (!mayFork) {
            throw new InvariantViolation("FALSE", voter.name + " was found to differ from " + peer);
        }
    }

    void onVote(SimRaftVoter voter, SimRaftVoter candidate) {
        engine.trace(voter.name + " votes for " + candidate.name + " in term " + voter.disk.term);
        if (mayFork || voter.equals(candidate)) {
            return;
        }
        if (engine.nowMs() < FAULTS_END_MS && engine.nextInt(4) == 0) {
            // The vote is lost with the disk, and another candidate may ask in the same term.
            engine.schedule(0, "forget vote", () -> restore(host(voter.name)));
            hosts.keySet().stream()
                    .filter(other -> !other.equals(voter.name))
                    .forEach(other -> partitionLink(other, candidate.name, 2_000));
        }
        var earlier = votes.put(voter.name + " " + voter.disk.term, candidate.name);
        // With five voters, the candidate may be the one that a stale voter did not reach.
        if (hosts.size() == 3 && earlier != null && !earlier.equals(candidate.name)) {
            throw new InvariantViolation(
                    "VOTE", voter.name + " voted twice in term " + voter.disk.term);
        }
    }

    void onElected(SimRaftVoter leader) {
        counters.elections++;
        engine.trace(leader.name + " leads term " + leader.disk.term + " " + leader.disk.last());
        if (leader.equals(clone)) {
            throw new InvariantViolation("CLONE", "a clone of " + leader.name + " was elected");
        }
        if (!mayFork && !ledTerms.add(leader.disk.term)) {
            throw new InvariantViolation(
                    "VOTE", "term " + leader.disk.term + " has a second leader");
        }
        if (!mayFork && !committed.isEmpty() && committed.getLast().term() <= leader.disk.term) {
            if (!leader.disk.log.contains(committed.getLast())) {
                throw new InvariantViolation("LOST", leader.name + " lacks " + committed.getLast());
            }
        }
    }

    void onCommitted(SimRaftVoter leader) {
        counters.commits++;
        if (mayFork) {
            return;
        }
        var log = leader.disk.log.subList(0, leader.disk.commitIndex + 1);
        int common = Math.min(log.size(), committed.size());
        if (common > 0 && !log.get(common - 1).equals(committed.get(common - 1))) {
            throw new InvariantViolation(
                    "LOST", leader.name + " committed index " + (common - 1) + " again");
        }
        committed.addAll(log.subList(common, log.size()));
    }

    void onTruncation(SimRaftVoter follower, int fromIndex) {
        if (fromIndex <= follower.disk.commitIndex) {
            throw new InvariantViolation(
                    "MIXED", follower.name + " drops committed index " + fromIndex);
        }
    }

    void onAppended(SimRaftVoter follower, List<SimRaftStorage.Entry> leaderLog) {
        if (!follower.disk.log.subList(0, leaderLog.size()).equals(leaderLog)) {
            throw new InvariantViolation("MIXED", follower.name + " has entries of two histories");
        }
    }
}
