// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.common.Endpoint;
import dev.weir.metadata.controller.TcpBrokerPortProbe;
import dev.weir.metadata.controller.VoterReconfigurer;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand.AddVoter;
import dev.weir.metadata.controller.core.ControllerCommand.RemoveVoter;
import dev.weir.metadata.controller.core.ControllerCommand.ReplaceVoters;
import dev.weir.metadata.controller.core.ControllerCommand.VoterCommand;
import dev.weir.metadata.record.QuorumVoter;

import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/// Adds and removes quorum voters by changing the Raft configuration. Each change is a
/// compare-and-set against the configuration that it was validated on (ADR 0005).
///
/// Each change runs on its own thread, because a leadership transfer blocks.
final class RatisVoterReconfigurer implements VoterReconfigurer {

    private static final Logger LOG = LoggerFactory.getLogger(RatisVoterReconfigurer.class);

    /// How long a change may take before its outcome is reported as unknown.
    private static final long CHANGE_TIMEOUT_MS = 60_000;

    private static final long POLL_MS = 20;

    /// How long a new voter that is still starting may take to open its port.
    private static final long LISTEN_TIMEOUT_MS = 3_000;

    private static final long LISTEN_POLL_MS = 100;

    private final RatisMetadataLog log;
    private final long responseTimeoutMs;
    private final AtomicBoolean isChanging = new AtomicBoolean();

    /// Creates the voter set.
    ///
    /// @param responseTimeoutMs the time within which a live voter responds; longer than the
    ///   heartbeat interval
    RatisVoterReconfigurer(RatisMetadataLog log, long responseTimeoutMs) {
        this.log = log;
        this.responseTimeoutMs = responseTimeoutMs;
    }

    @Override
    public CompletionStage<CommandOutcome> change(VoterCommand command) {
        if (!isChanging.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(inProgress());
        }
        var future = new CompletableFuture<CommandOutcome>();
        var _ =
                Thread.ofVirtual()
                        .name("weir-voters")
                        .start(
                                () -> {
                                    var outcome = executeSafely(command);
                                    isChanging.set(false);
                                    LOG.info("Voter change {} finished: {}", command, outcome);
                                    future.complete(outcome);
                                });
        return future;
    }

    private CommandOutcome executeSafely(VoterCommand command) {
        try {
            return execute(command);
        } catch (RuntimeException e) {
            LOG.warn("Failed to change the quorum's voters", e);
            return new CommandOutcome.Unknown(String.valueOf(e.getMessage()));
        }
    }

    private CommandOutcome execute(VoterCommand command) {
        if (!log.isLeader()) {
            return notController();
        }
        return switch (command) {
            case AddVoter(var voter) -> add(voter);
            case ReplaceVoters(var expected, var next) -> replace(peers(expected), peers(next));
            case RemoveVoter(var nodeId, var directoryId) ->
                    remove(RaftPeerId.valueOf(nodeId + "-" + directoryId));
        };
    }

    private CommandOutcome add(QuorumVoter voter) {
        var current = log.voters();
        var endpoint = voter.endpoint();
        var added = RaftPeerIds.peer(voter);
        var next = new ArrayList<RaftPeer>();
        for (var peer : current) {
            if (peer.getId().equals(added.getId())) {
                if (peer.getAddress().equals(added.getAddress())) {
                    return currentVoters();
                }
            } else if (RaftPeerIds.nodeId(peer.getId()) == voter.nodeId()) {
                return rejected(
                        CommandRejection.Code.VOTER_EXISTS,
                        "node %d is already a voter with directory %s; remove that voter first"
                                .formatted(voter.nodeId(), RaftPeerIds.directoryId(peer.getId())));
            } else if (peer.getAddress().equals(added.getAddress())) {
                return rejected(
                        CommandRejection.Code.VOTER_NOT_READY,
                        "%s is already the address of voter %d"
                                .formatted(peer.getAddress(), RaftPeerIds.nodeId(peer.getId())));
            } else if (RaftPeerIds.voter(peer).endpoint().isLoopback() && !endpoint.isLoopback()) {
                return rejected(
                        CommandRejection.Code.VOTER_NOT_READY,
                        "voter %d is recorded at the loopback address %s, which %s cannot reach; use 'weir cluster voters', which records its current address"
                                .formatted(
                                        RaftPeerIds.nodeId(peer.getId()),
                                        peer.getAddress(),
                                        endpoint.host()));
            } else {
                next.add(peer);
            }
        }
        // Ratis cannot tell an absent voter from a slow one, and would wait for its staging
        // timeout.
        if (!awaitListener(endpoint)) {
            return rejected(
                    CommandRejection.Code.VOTER_NOT_READY,
                    "the new voter does not respond: no process is listening at "
                            + added.getAddress()
                            + "; start its node, and pass the entry that 'weir format' printed");
        }
        next.add(added);
        return checkQuorumRisk(current, next).orElseGet(() -> reconfigure(current, next));
    }

    private CommandOutcome replace(List<RaftPeer> expected, List<RaftPeer> next) {
        if (log.committedVoters().isEmpty()) {
            return inProgress();
        }
        var current = log.voters();
        if (ids(current).equals(ids(next))) {
            return currentVoters();
        }
        if (!ids(current).equals(ids(expected))) {
            return changedConcurrently();
        }
        return checkQuorumRisk(current, next).orElseGet(() -> handOverOrReconfigure(current, next));
    }

    /// Transfers the leadership if the change removes this leader. Otherwise the quorum would have
    /// no leader for an election timeout.
    private CommandOutcome handOverOrReconfigure(
            Collection<RaftPeer> current, List<RaftPeer> next) {
        if (ids(next).contains(log.peerId())) {
            return reconfigure(current, next);
        }
        return log.transferLeadership(ids(next)::contains)
                ? notController()
                : rejected(
                        CommandRejection.Code.QUORUM_AT_RISK,
                        "the voter to remove is the quorum leader, and no other voter took over"
                                + " its leadership");
    }

    private static List<RaftPeer> peers(List<QuorumVoter> voters) {
        return voters.stream().map(RaftPeerIds::peer).toList();
    }

    private static Set<RaftPeerId> ids(Collection<RaftPeer> peers) {
        return peers.stream().map(RaftPeer::getId).collect(Collectors.toSet());
    }

    /// Returns false if connections to the endpoint are refused for [#LISTEN_TIMEOUT_MS].
    private static boolean awaitListener(Endpoint endpoint) {
        var probe = new TcpBrokerPortProbe();
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LISTEN_TIMEOUT_MS);
        while (probe.isRefused(endpoint)) {
            if (System.nanoTime() - deadlineNs > 0) {
                return false;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LISTEN_POLL_MS));
        }
        return true;
    }

    private CommandOutcome remove(RaftPeerId removed) {
        var current = log.voters();
        var next = current.stream().filter(peer -> !peer.getId().equals(removed)).toList();
        if (next.size() == current.size()) {
            return rejected(
                    CommandRejection.Code.UNKNOWN_VOTER,
                    "node %d with directory %s is not a voter"
                            .formatted(
                                    RaftPeerIds.nodeId(removed), RaftPeerIds.directoryId(removed)));
        }
        return checkQuorumRisk(current, next).orElseGet(() -> handOverOrReconfigure(current, next));
    }

    /// Returns a rejection unless a majority of the new voter set is live. Only responses received
    /// after this call count, because a voter may have died just after its previous one. A new
    /// voter counts as live, because it must catch up before it votes.
    private Optional<CommandOutcome> checkQuorumRisk(
            Collection<RaftPeer> current, List<RaftPeer> next) {
        var currentIds = ids(current);
        var startNs = System.nanoTime();
        while (true) {
            var elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs);
            var liveness = log.liveVoters();
            var live =
                    next.stream()
                            .map(RaftPeer::getId)
                            .filter(
                                    id ->
                                            !currentIds.contains(id)
                                                    || id.equals(log.peerId())
                                                    || liveness.isLive(id, elapsedMs - 1))
                            .count();
            if (live >= next.size() / 2 + 1) {
                return Optional.empty();
            }
            if (elapsedMs > responseTimeoutMs) {
                return Optional.of(
                        rejected(
                                CommandRejection.Code.QUORUM_AT_RISK,
                                "only %d of %d voters would be live after the change, which is not a majority"
                                        .formatted(live, next.size())));
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        }
    }

    private CommandOutcome reconfigure(Collection<RaftPeer> current, Collection<RaftPeer> next) {
        try {
            var reply = log.setVoters(current, next).get(CHANGE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
            return reply.isSuccess() ? currentVoters() : toOutcome(reply.getException());
        } catch (ExecutionException e) {
            return toOutcome(e.getCause());
        } catch (TimeoutException e) {
            return new CommandOutcome.Unknown(
                    "the voter change did not complete within " + CHANGE_TIMEOUT_MS + " ms");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new CommandOutcome.Unknown("interrupted");
        }
    }

    private CommandOutcome toOutcome(@Nullable Throwable failure) {
        return switch (failure) {
            // The next leader may still commit the change.
            case NotLeaderException _ ->
                    new CommandOutcome.Unknown("leadership was lost during the change");
            case ReconfigurationTimeoutException _ ->
                    rejected(
                            CommandRejection.Code.VOTER_NOT_READY,
                            "a new voter did not respond or did not catch up in time; check that"
                                    + " the other voters can reach its quorum address");
            case ReconfigurationInProgressException _ -> inProgress();
            // Ratis uses this exception for both cases, and only its message tells them apart.
            case SetConfigurationException e
                    when String.valueOf(e.getMessage()).contains("changes a majority") ->
                    rejected(
                            CommandRejection.Code.QUORUM_AT_RISK,
                            "the new voters would be half of the quorum or more; add them in"
                                    + " several steps, as 'weir cluster voters' does");
            case SetConfigurationException _ -> changedConcurrently();
            case null, default -> new CommandOutcome.Unknown(String.valueOf(failure));
        };
    }

    private CommandOutcome currentVoters() {
        var voters =
                log.voters().stream()
                        .map(RaftPeerIds::voter)
                        .sorted(Comparator.comparingInt(QuorumVoter::nodeId))
                        .toList();
        return new CommandOutcome.Committed(new CommandResult.VotersUpdated(voters), 0);
    }

    private static CommandOutcome inProgress() {
        return rejected(
                CommandRejection.Code.VOTER_CHANGE_IN_PROGRESS,
                "another voter change is in progress");
    }

    private static CommandOutcome changedConcurrently() {
        return rejected(
                CommandRejection.Code.VOTER_CHANGE_IN_PROGRESS,
                "the voters were changed concurrently");
    }

    private CommandOutcome notController() {
        OptionalInt hint = log.leaderHint();
        return new CommandOutcome.NotController(hint);
    }

    private static CommandOutcome rejected(CommandRejection.Code code, String message) {
        return new CommandOutcome.Rejected(new CommandRejection(code, message), 0);
    }
}
