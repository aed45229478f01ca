// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// Decides with which other voters this voter may exchange Raft votes and log entries. It protects
/// the quorum from cloned voters, disks restored from an old copy, and diverged logs (ADR 0024).
///
/// Each run of a voter's process has a random *start id*. There are three checks:
///
/// - **Identity.** Voters call each other at their quorum addresses and persist the start id in the
///   response. A process takes part only with voters that have persisted its start id. A clone at
///   another address is never called, so it never takes part.
/// - **Freshness.** If another voter has persisted a start id that this disk does not account for,
///   the disk is stale. A stale voter learns from the others the highest term and the most
///   up-to-date log that it may have contributed to, and votes as if it had both until it has
///   caught up.
/// - **History.** Voters whose logs contradict each other exchange no votes or entries.
///
/// The caller must make [#state] durable before it sends the result of [#status]. Not thread-safe.
///
/// A voter may vote only when a majority has stored its start id. The freshness check is needed
/// because a stale disk may lack committed entries, so its voter could help to elect a leader that
/// lacks them too. The history check is needed because a copy that was made during the voter's last
/// run has the latest start id. The restored voter can then help to commit metadata that
/// contradicts another voter's.
///
/// Each pair of voters must be able to connect in both directions. A starting voter does not wait
/// for a peer that it cannot reach. If only that peer knows that the voter's disk is stale, the
/// voter can vote before this is detected.
public final class VoterAdmission {

    /// The number of this voter's start ids that are kept. A peer that misses more restarts than
    /// this causes one unnecessary recovery, which is safe.
    static final int MAX_STARTS = 256;

    private final String self;
    private final UUID start;
    private final List<UUID> starts;
    private final SortedMap<String, UUID> peerStarts;
    private final SortedMap<String, LogDivergence> divergences;
    private boolean isStale;
    private long lostVoteTerm;
    private RaftState own;

    /// The latest response of each voter.
    private final SortedMap<String, VoterPeerStatus> statuses = new TreeMap<>();

    /// One response of each voter's latest process since this disk was found to be stale: the first
    /// in which that voter was current, or else the latest.
    private final Map<String, VoterPeerStatus> witnesses = new TreeMap<>();

    /// The voters that have responded, or whose call has failed, at least once.
    private final Set<String> called = new TreeSet<>();

    /// The voters that have persisted this process's start id.
    private final Set<String> confirmed = new TreeSet<>();

    /// The lowest term and log position that a stale voter may vote for.
    private record Floor(long term, RaftLogPosition last) {}

    /// A request for a vote, sent or received.
    ///
    /// @param isPreVote whether it is a pre-vote, which changes no state
    /// @param term the candidate's term
    /// @param last the end of the candidate's log
    public record VoteRequest(boolean isPreVote, long term, RaftLogPosition last) {}

    /// The reason why a starting voter does not take part in the quorum yet.
    public sealed interface Blocker {

        /// The disk is stale.
        ///
        /// @param awaited the voters that must still respond; empty while it waits for a leader
        record Stale(List<String> awaited) implements Blocker {}

        /// These voters respond, but have not reached this process at its quorum address.
        record NotReached(List<String> voters) implements Blocker {}
    }

    /// Creates the state machine for one process.
    ///
    /// @param self this voter's peer id
    /// @param start the random start id of this process
    /// @param state the state read from disk
    /// @param own this voter's Raft state
    public VoterAdmission(String self, UUID start, VoterIntegrityState state, RaftState own) {
        this.self = self;
        this.start = start;
        this.starts = new ArrayList<>(state.starts());
        this.peerStarts = new TreeMap<>(state.peerStarts());
        this.divergences = new TreeMap<>(state.divergences());
        this.isStale = state.isStale();
        this.lostVoteTerm = state.lostVoteTerm();
        this.own = own;
    }

    /// Returns the state that must be persisted.
    public VoterIntegrityState state() {
        return new VoterIntegrityState(starts, peerStarts, isStale, lostVoteTerm, divergences);
    }

    /// Returns the response to a call from another voter.
    public VoterPeerStatus status(String caller, RaftState raft) {
        recordStart(start);
        return new VoterPeerStatus(
                start,
                starts,
                isStale,
                !isStale && isConfirmedByMajority(),
                raft,
                Optional.ofNullable(peerStarts.get(caller)),
                Optional.ofNullable(divergences.get(caller)).filter(LogDivergence::isOwn));
    }

    private void recordStart(UUID ownStart) {
        if (!starts.contains(ownStart)) {
            starts.add(ownStart);
            if (starts.size() > MAX_STARTS) {
                starts.removeFirst();
            }
        }
    }

    /// Handles the response of a voter that was called at its quorum address.
    ///
    /// @param comparison the outcome of comparing the two logs in that call
    /// @param difference a description of the divergence; used only if the logs have diverged
    public void onStatus(
            String peer,
            VoterPeerStatus status,
            LogDivergenceChecker.Result comparison,
            String difference) {
        called.add(peer);
        statuses.put(peer, status);
        updateDivergence(peer, status, comparison, difference);
        // Keep a start id that the peer's disk does not account for until the peer has seen it.
        var recorded = peerStarts.get(peer);
        if (recorded == null || status.starts().contains(recorded)) {
            peerStarts.put(peer, status.start());
        }
        status.callerStart().ifPresent(ownStart -> onOwnStart(peer, ownStart));
        if (isStale) {
            witnesses.merge(
                    peer,
                    status,
                    (first, now) ->
                            first.isCurrent() && first.start().equals(now.start()) ? first : now);
        }
    }

    /// Updates the divergence from the local comparison or the peer's report, because often only
    /// one of the two voters can detect it.
    private void updateDivergence(
            String peer,
            VoterPeerStatus status,
            LogDivergenceChecker.Result comparison,
            String difference) {
        var earlier = divergences.remove(peer);
        var reported = status.divergence().filter(found -> found.peerStart().equals(start));
        if (comparison instanceof LogDivergenceChecker.Result.Diverged) {
            divergences.put(peer, new LogDivergence(status.start(), difference, true));
        } else if (comparison instanceof LogDivergenceChecker.Result.Unknown
                && earlier != null
                && earlier.isOwn()) {
            divergences.put(peer, new LogDivergence(status.start(), earlier.description(), true));
        } else if (reported.isPresent()) {
            divergences.put(
                    peer, new LogDivergence(status.start(), reported.get().description(), false));
        }
    }

    private void onOwnStart(String peer, UUID ownStart) {
        if (ownStart.equals(start)) {
            confirmed.add(peer);
        } else if (!starts.contains(ownStart) && !isDiverged(peer)) {
            isStale = true;
            recordStart(ownStart);
        }
    }

    /// Records that a call to a voter has failed.
    public void onUnreachable(String peer) {
        called.add(peer);
    }

    /// Updates this voter's Raft state, and ends the recovery of a stale voter that has caught up.
    ///
    /// @param isDurable whether the log is flushed up to its end
    public void onOwnState(RaftState raft, boolean isDurable) {
        own = raft;
        if (own.voters().isEmpty()) {
            return;
        }
        var peers = peers().keySet();
        divergences.keySet().retainAll(peers);
        statuses.keySet().retainAll(peers);
        peerStarts.keySet().retainAll(peers);
        if (isStale && isDurable) {
            floor().filter(floor -> raft.term() >= floor.term())
                    .filter(floor -> raft.last().isAtLeast(floor.last()))
                    .ifPresent(this::endRecovery);
        }
    }

    private void endRecovery(Floor floor) {
        isStale = false;
        lostVoteTerm = Math.max(lostVoteTerm, floor.term());
        witnesses.clear();
    }

    /// Returns whether this voter may send this request to `peer`, or consider it from `peer`.
    public boolean canVote(String peer, VoteRequest request) {
        if (isDiverged(peer) || !isConfirmedBy(peer)) {
            return false;
        }
        if (!isUnknownTo(peer) && !isConfirmedByMajority()) {
            return false;
        }
        return floor().filter(floor -> request.last().isAtLeast(floor.last()))
                .filter(floor -> request.isPreVote() || request.term() > floor.term())
                .isPresent();
    }

    /// Returns whether this voter may accept entries or a snapshot from the leader of a term.
    /// Before the first ones on a connection, the leader must also have responded to a new call,
    /// and [#isConfirmedBy] must hold.
    public boolean canFollow(String leader, long term) {
        return !isDiverged(leader) && floor().filter(floor -> term >= floor.term()).isPresent();
    }

    /// Returns whether a voter has persisted this process's start id, or does not count this node
    /// as a voter.
    public boolean isConfirmedBy(String peer) {
        return confirmed.contains(peer) || isUnknownTo(peer);
    }

    private boolean isUnknownTo(String peer) {
        var status = statuses.get(peer);
        return status != null && !status.raft().voters().containsKey(self);
    }

    /// Returns whether a majority has persisted this start id. Every voter must have been called
    /// first, because any of them may know of a later start.
    private boolean isConfirmedByMajority() {
        var others = otherVoters();
        long count = 1 + others.stream().filter(confirmed::contains).count();
        return called.containsAll(others) && 2 * count > others.size() + 1;
    }

    /// Returns the highest term and log that this voter may have acknowledged, or empty if too few
    /// voters have responded to determine them.
    private Optional<Floor> floor() {
        long term = lostVoteTerm;
        var last = RaftLogPosition.NONE;
        if (!isStale) {
            return Optional.of(new Floor(term, last));
        }
        if (!awaitedWitnesses().isEmpty()) {
            return Optional.empty();
        }
        for (var witness : witnesses.entrySet()) {
            if (!isDiverged(witness.getKey())) {
                var raft = witness.getValue().raft();
                term = Math.max(term, raft.term());
                last = last.isAtLeast(raft.last()) ? last : raft.last();
            }
        }
        return Optional.of(new Floor(term, last));
    }

    /// Returns the voters that must still respond. None is needed if every majority that included
    /// this voter has a current member that has responded, or if all others have responded.
    private List<String> awaitedWitnesses() {
        var others = otherVoters();
        int voters = others.size() + 1;
        int majority = voters / 2 + 1;
        long current =
                others.stream()
                        .map(witnesses::get)
                        .filter(status -> status != null && status.isCurrent())
                        .count();
        return current > voters - majority
                ? List.of()
                : others.stream().filter(peer -> !witnesses.containsKey(peer)).toList();
    }

    /// Returns the voters of the most up-to-date log, since a stale log may list voters that were
    /// replaced.
    private SortedMap<String, String> newestVoters() {
        var newest = own;
        for (var entry : statuses.entrySet()) {
            var raft = entry.getValue().raft();
            if (!newest.last().isAtLeast(raft.last()) && !isDiverged(entry.getKey())) {
                newest = raft;
            }
        }
        return newest.voters();
    }

    private Set<String> otherVoters() {
        var others = new TreeSet<>(newestVoters().keySet());
        others.remove(self);
        return others;
    }

    /// Returns the quorum address of every voter that must be called, by peer id.
    public SortedMap<String, String> peers() {
        var peers = new TreeMap<>(newestVoters());
        peers.putAll(own.voters());
        peers.remove(self);
        return peers;
    }

    /// Returns a voter's addresses in the most up-to-date known log and in this voter's log.
    public List<String> recordedAddresses(String peer) {
        return Stream.of(newestVoters(), own.voters())
                .flatMap(voters -> Stream.ofNullable(voters.get(peer)))
                .toList();
    }

    /// Returns whether a voter need not be called again until it calls this one or becomes the
    /// leader.
    public boolean isSettledWith(String peer) {
        return confirmed.contains(peer) && !isStale && !isDiverged(peer);
    }

    /// Returns whether a voter has reported that it is recovering from a stale disk.
    public boolean isRecovering(String peer) {
        var status = statuses.get(peer);
        return status != null && status.isStale();
    }

    /// Returns a description of the divergence between this voter's log and a peer's, whichever of
    /// them detected it.
    public Optional<String> divergence(String peer) {
        return Optional.ofNullable(divergences.get(peer)).map(LogDivergence::description);
    }

    private boolean isDiverged(String peer) {
        return divergences.containsKey(peer);
    }

    /// Returns the last index of this voter's log or snapshot, or -1 if it has neither.
    public long lastIndex() {
        return own.last().index();
    }

    /// Returns whether the disk is known to be stale and has not caught up.
    public boolean isStale() {
        return isStale;
    }

    /// Returns why this voter does not take part, other than a divergence or a missing majority.
    public Optional<Blocker> blocker() {
        if (isStale) {
            return Optional.of(new Blocker.Stale(awaitedWitnesses()));
        }
        var unconfirmed = statuses.keySet().stream().filter(peer -> !isConfirmedBy(peer)).toList();
        return unconfirmed.isEmpty()
                ? Optional.empty()
                : Optional.of(new Blocker.NotReached(unconfirmed));
    }
}
