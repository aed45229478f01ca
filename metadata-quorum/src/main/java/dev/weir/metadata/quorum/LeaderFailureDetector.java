// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.controller.BrokerPortProbe;

import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Starts a Raft election immediately when the quorum leader's process has exited, instead of
/// waiting for the election timeout. An exit is detected by a broken connection and a port that
/// refuses new ones. This allows an election timeout that is long enough for a busy machine. A
/// leader that hangs or is partitioned is still detected only by the timeout.
///
/// The remaining voters become candidates one after another, in the order of their peer ids, so
/// that they do not split the vote. An election can still fail, for example if the candidate lacks
/// the leader's last entry, so they repeat this until there is a leader or one election timeout has
/// passed. Raft's safety does not depend on when an election starts.
///
/// Thread-safe. [#onLinkBroken] does not block.
final class LeaderFailureDetector {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderFailureDetector.class);

    /// The delay between two candidates. On a busy machine, a voter was measured to notice the
    /// broken connection 0.4 s late.
    private static final long CANDIDATE_INTERVAL_MS = 750;

    private final RatisMetadataLog log;
    private final BrokerPortProbe probe;

    /// The leaders that are being probed or replaced.
    private final Set<RaftPeerId> suspected = ConcurrentHashMap.newKeySet();

    /// Creates a detector whose `probe` may block until its result is certain.
    LeaderFailureDetector(RatisMetadataLog log, BrokerPortProbe probe) {
        this.log = log;
        this.probe = probe;
    }

    /// Handles the loss of a connection on which `from` sent log entries.
    void onLinkBroken(RaftPeerId from) {
        long term = log.term();
        if (log.isFollowing(from) && suspected.add(from)) {
            var _ = Thread.ofVirtual().name("weir-lost-leader").start(() -> check(from, term));
        }
    }

    private void check(RaftPeerId leader, long term) {
        try {
            var address =
                    log.voters().stream()
                            .filter(peer -> peer.getId().equals(leader))
                            .findFirst()
                            .map(RaftPeerIds::voter);
            if (address.isPresent() && probe.isRefused(address.get().endpoint())) {
                replace(leader, term);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.info(
                    "Failed to check or replace quorum leader {}; waiting for the election timeout"
                            + " instead",
                    leader,
                    e);
        } finally {
            suspected.remove(leader);
        }
    }

    private void replace(RaftPeerId leader, long term) throws InterruptedException {
        var candidates =
                log.voters().stream()
                        .map(RaftPeer::getId)
                        .filter(id -> !id.equals(leader))
                        .map(RaftPeerId::toString)
                        .toList();
        var self = log.peerId().toString();
        long position = candidates.stream().filter(id -> id.compareTo(self) < 0).count();
        long deadlineNs =
                System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(log.timeouts().maxRpcTimeoutMs());
        long delayMs = position * candidateIntervalMs();
        do {
            if (awaitTurn(delayMs)) {
                startElection(leader, term);
            }
            delayMs = candidates.size() * candidateIntervalMs();
        } while (isUnreplaced(leader, term) && System.nanoTime() - deadlineNs < 0);
    }

    /// Waits for `delayMs`.
    ///
    /// @return false if the term rose shortly before the end, so that another voter's election may
    ///   still be running
    private boolean awaitTurn(long delayMs) throws InterruptedException {
        long quietMs = Math.min(delayMs, candidateIntervalMs() / 2);
        Thread.sleep(delayMs - quietMs);
        long termBefore = log.term();
        Thread.sleep(quietMs);
        return log.term() == termBefore;
    }

    /// Returns the delay between candidates, extended on a slow machine because a candidate must
    /// flush its new term before it requests votes.
    private long candidateIntervalMs() {
        return CANDIDATE_INTERVAL_MS + log.timeouts().electionExtensionMs() / 2;
    }

    /// Starts an election, unless there is a new leader or this voter is already a candidate.
    private void startElection(RaftPeerId leader, long term) {
        if (log.term() == term && log.isFollowing(leader)) {
            if (log.startElection(leader)) {
                LOG.info(
                        "The process of quorum leader {} has exited; starting an election", leader);
            }
        } else if (log.startPreVoteIfLeaderless()) {
            LOG.info("No voter has replaced leader {} yet; starting another election", leader);
        }
    }

    private boolean isUnreplaced(RaftPeerId leader, long term) {
        return log.isHealthy()
                && (log.leaderHint().isEmpty() || (log.term() == term && log.isFollowing(leader)));
    }
}
