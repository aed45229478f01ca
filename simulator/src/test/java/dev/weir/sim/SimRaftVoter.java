// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker;
import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Entry;
import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker.Sample;
import dev.weir.metadata.quorum.peer.core.RaftState;
import dev.weir.metadata.quorum.peer.core.VoterAdmission;
import dev.weir.metadata.quorum.peer.core.VoterAdmission.VoteRequest;
import dev.weir.metadata.quorum.peer.core.VoterPeerStatus;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/// One process of a metadata quorum voter in [VoterSimulation]. It models Raft with pre-votes, and
/// passes its messages through the real [VoterAdmission] and [LogDivergenceChecker] at the same
/// points as the production code.
final class SimRaftVoter {

    private static final int TICK_MS = 100;
    private static final int ELECTION_TIMEOUT_MS = 400;

    final String name;
    final SimRaftStorage disk;
    final VoterAdmission admission;
    private final VoterSimulation simulation;
    private final SimulationEngine engine;
    private final UUID start;
    private final Set<String> peers;

    /// The term for which each leader's stream was admitted.
    private final Map<SimRaftVoter, Long> streams = new HashMap<>();

    /// The process and state that each caller had when this voter last called back.
    private final Map<String, List<Object>> callerVersions = new HashMap<>();

    private final Set<String> callBacks = new HashSet<>();
    private final Map<String, Integer> matchIndexes = new HashMap<>();
    private final Map<String, Long> respondedMs = new HashMap<>();
    private @Nullable SimRaftVoter leader;
    private long lastLeaderContactMs = Long.MIN_VALUE / 2;
    private long electionMs;
    private int round;
    private boolean isUp = true;

    SimRaftVoter(VoterSimulation simulation, String name, SimRaftStorage disk) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.name = name;
        this.disk = disk;
        this.start = new UUID(engine.random.nextLong(), engine.random.nextLong());
        this.admission = new VoterAdmission(name, start, disk.state, raftState());
        this.peers = admission.peers().keySet();
        resetTimer();
        engine.schedule(engine.nextInt(TICK_MS), "tick", this::tick);
    }

    boolean isUp() {
        return isUp;
    }

    void stop() {
        isUp = false;
    }

    boolean isLeader() {
        return equals(leader);
    }

    private RaftState raftState() {
        return new RaftState(
                disk.term, isLeader(), disk.last(), disk.commitIndex, simulation.addresses());
    }

    private void resetTimer() {
        electionMs = engine.nowMs() + ELECTION_TIMEOUT_MS + engine.nextInt(ELECTION_TIMEOUT_MS);
    }

    private void tick() {
        if (!isUp) {
            return;
        }
        engine.schedule(TICK_MS, "tick", this::tick);
        if (simulation.isPaused(name)) {
            return;
        }
        if (admission.isStale()) {
            refresh();
        }
        for (var peer : peers) {
            if (!admission.isSettledWith(peer) || callBacks.contains(peer)) {
                call(peer);
            }
        }
        if (isLeader()) {
            lead();
        } else if (engine.nowMs() >= electionMs) {
            requestVotes(true);
        }
    }

    private void refresh() {
        boolean wasStale = admission.isStale();
        admission.onOwnState(raftState(), true);
        if (wasStale && !admission.isStale()) {
            simulation.counters().recoveries++;
            engine.trace(name + " has recovered");
        }
        disk.state = admission.state();
    }

    /// The entries that this voter sends for comparison, and its term after it has read them.
    private record Probe(
            int fromIndex, int commitIndex, List<SimRaftStorage.Entry> entries, long term) {}

    private record Response(VoterPeerStatus status, List<Sample> samples) {}

    private Probe probe() {
        int from = Math.max(0, disk.commitIndex);
        var entries = List.copyOf(disk.log.subList(from, disk.log.size()));
        return new Probe(from, disk.commitIndex, entries, disk.term);
    }

    private void call(String peer) {
        var probe = probe();
        var version = List.<Object>of(start, disk.state);
        if (!simulation.reaches(this, peer)) {
            admission.onUnreachable(peer);
        }
        simulation.send(
                this,
                peer,
                target -> {
                    if (!version.equals(target.callerVersions.put(name, version))) {
                        target.callBacks.add(name);
                    }
                    var response = target.respond(name, probe);
                    simulation.reply(target, this, () -> onResponse(peer, probe, response));
                });
    }

    private Response respond(String caller, Probe probe) {
        var samples = new ArrayList<Sample>();
        int index = probe.fromIndex();
        for (var entry : probe.entries()) {
            var other = index < disk.log.size() ? present(disk.log.get(index)) : new Entry.Absent();
            samples.add(new Sample(index, index <= probe.commitIndex(), present(entry), other));
            index++;
        }
        var status = admission.status(caller, raftState());
        disk.state = admission.state();
        return new Response(status, samples);
    }

    private static Entry.Present present(SimRaftStorage.Entry entry) {
        return new Entry.Present(entry.term(), entry.id());
    }

    private void onResponse(String peer, Probe probe, Response response) {
        var before = disk.state;
        var result =
                LogDivergenceChecker.compare(
                        response.samples(), probe.term(), response.status().raft());
        admission.onStatus(peer, response.status(), result, "differs");
        if (admission.isStale() && !before.isStale()) {
            simulation.onStale(this);
        }
        if (admission.divergence(peer).isPresent()) {
            simulation.onDivergence(this, peer);
        }
        refresh();
        if (disk.state.equals(before)) {
            callBacks.remove(peer);
        } else {
            callBacks.add(peer);
        }
    }

    private void requestVotes(boolean isPreVote) {
        resetTimer();
        if (!isPreVote) {
            adopt(disk.term + 1);
            disk.votedFor = name;
            simulation.onVote(this, this);
        }
        int ownRound = ++round;
        var request = new VoteRequest(isPreVote, disk.term, disk.last());
        var votes = new HashSet<>(Set.of(name));
        for (var peer : peers) {
            if (admission.canVote(peer, request)) {
                simulation.send(
                        this, peer, voter -> voter.onVoteRequest(this, request, ownRound, votes));
            }
        }
    }

    private void onVoteRequest(
            SimRaftVoter candidate, VoteRequest request, int candidateRound, Set<String> votes) {
        if (!admission.canVote(candidate.name, request)) {
            return;
        }
        boolean isGranted = grants(candidate, request);
        long term = disk.term;
        simulation.reply(
                this,
                candidate,
                () -> {
                    candidate.adopt(term);
                    if (isGranted && candidate.round == candidateRound && votes.add(name)) {
                        candidate.onVotes(request, votes.size());
                    }
                });
    }

    private boolean grants(SimRaftVoter candidate, VoteRequest request) {
        boolean isUpToDate = request.last().isAtLeast(disk.last());
        if (request.isPreVote()) {
            boolean hasLeader =
                    isLeader() || engine.nowMs() - lastLeaderContactMs < ELECTION_TIMEOUT_MS;
            return isUpToDate
                    && (!hasLeader || (leader != null && leader.name.equals(candidate.name)));
        }
        adopt(request.term());
        if (!isUpToDate || request.term() < disk.term || disk.votedFor != null) {
            return false;
        }
        disk.votedFor = candidate.name;
        simulation.onVote(this, candidate);
        resetTimer();
        return true;
    }

    private void onVotes(VoteRequest request, int count) {
        if (count < simulation.majority()) {
            return;
        }
        if (request.isPreVote()) {
            requestVotes(false);
            return;
        }
        round++;
        leader = this;
        matchIndexes.clear();
        peers.forEach(peer -> respondedMs.put(peer, engine.nowMs()));
        simulation.onElected(this);
        propose();
    }

    private void adopt(long term) {
        if (term > disk.term) {
            disk.term = term;
            disk.votedFor = null;
            leader = null;
            round++;
        }
    }

    private void propose() {

        disk.log.add(new SimRaftStorage.Entry(disk.term, simulation.nextEntryId()));
    }

    private void lead() {
        long responding =
                respondedMs.values().stream()
                        .filter(atMs -> engine.nowMs() - atMs < simulation.leaderTimeoutMs())
                        .count();
        if (responding + 1 < simulation.majority()) {
            leader = null;
            resetTimer();
            return;
        }
        if (simulation.isWriting() && engine.nextInt(4) == 0) {
            propose();
        }
        var log = List.copyOf(disk.log);
        long term = disk.term;
        int commitIndex = disk.commitIndex;
        for (var peer : peers) {
            simulation.send(this, peer, voter -> voter.onAppend(this, term, log, commitIndex));
        }
    }

    private boolean admits(SimRaftVoter sender, long term) {
        if (!admission.canFollow(sender.name, term)) {
            return false;
        }
        if (streams.getOrDefault(sender, -1L) == term) {
            return true;
        }
        if (!simulation.reaches(this, sender.name)) {
            return false;
        }
        var probe = probe();
        onResponse(sender.name, probe, simulation.process(sender.name).respond(name, probe));
        if (!admission.isConfirmedBy(sender.name) || !admission.canFollow(sender.name, term)) {
            return false;
        }
        streams.put(sender, term);
        return true;
    }

    /// The leader sends its whole log. As in Raft, everything up to the last index at which the
    /// terms are equal is taken to be equal.
    private void onAppend(
            SimRaftVoter sender, long term, List<SimRaftStorage.Entry> log, int commitIndex) {
        if (!sender.isUp || !admits(sender, term)) {
            return;
        }
        adopt(term);
        long ownTerm = disk.term;
        if (term < ownTerm || (leader != null && !leader.equals(sender))) {
            simulation.reply(this, sender, () -> sender.adopt(ownTerm));
            return;
        }
        leader = sender;
        round++;
        lastLeaderContactMs = engine.nowMs();
        resetTimer();
        int common = Math.min(log.size(), disk.log.size());
        while (common > 0 && disk.log.get(common - 1).term() != log.get(common - 1).term()) {
            common--;
        }
        if (common < log.size()) {
            simulation.onTruncation(this, common);
            disk.log.subList(common, disk.log.size()).clear();
            disk.log.addAll(log.subList(common, log.size()));
        }
        disk.commitIndex = Math.max(disk.commitIndex, commitIndex);
        simulation.onAppended(this, log);
        simulation.reply(this, sender, () -> sender.onAcknowledged(name, term, log.size() - 1));
    }

    private void onAcknowledged(String follower, long term, int index) {
        if (!isLeader() || term != disk.term) {
            return;
        }
        respondedMs.put(follower, engine.nowMs());
        matchIndexes.merge(follower, index, Math::max);
        long replicas = 1 + matchIndexes.values().stream().filter(match -> match >= index).count();
        if (replicas >= simulation.majority() && index > disk.commitIndex) {
            disk.commitIndex = index;
            simulation.onCommitted(this);
        }
    }
}
