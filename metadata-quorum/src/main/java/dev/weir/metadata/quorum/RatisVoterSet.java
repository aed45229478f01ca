// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.controller.TcpBrokerProbe;
import dev.weir.metadata.controller.VoterSet;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand.AddVoter;
import dev.weir.metadata.controller.core.ControllerCommand.RemoveVoter;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/// Changes of the Raft configuration, one voter at a time, each a compare-and-set on the
/// configuration that it was judged on (ADR 0005).
///
/// **Threading:** a change runs on a thread of its own, because a handover of leadership blocks.
final class RatisVoterSet implements VoterSet {

    private static final Logger LOG = LoggerFactory.getLogger(RatisVoterSet.class);

    /// How long a change may take before its outcome counts as unknown.
    private static final long CHANGE_TIMEOUT_MS = 60_000;

    private static final long POLL_MS = 20;

    /// How long a new voter that is still starting may take to open its port.
    private static final long LISTEN_TIMEOUT_MS = 3_000;

    private static final long LISTEN_POLL_MS = 100;

    private final RatisMetadataLog log;
    private final long responseTimeoutMs;
    private final AtomicBoolean isChanging = new AtomicBoolean();

    /// @param responseTimeoutMs a live voter answers within this time; above the heartbeat interval
    RatisVoterSet(RatisMetadataLog log, long responseTimeoutMs) {
        this.log = log;
        this.responseTimeoutMs = responseTimeoutMs;
    }

    @Override
    public CompletionStage<CommandOutcome> change(VoterCommand command) {
        if (!isChanging.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(
                    rejected(
                            CommandRejection.Code.VOTER_CHANGE_IN_PROGRESS,
                            "another change of the voters is on its way"));
        }
        var future = new CompletableFuture<CommandOutcome>();
        var _ =
                Thread.ofVirtual()
                        .name("weir-voters")
                        .start(
                                () -> {
                                    var outcome = executeSafely(command);
                                    isChanging.set(false);
                                    LOG.info("{}: {}", command, outcome);
                                    future.complete(outcome);
                                });
        return future;
    }

    private CommandOutcome executeSafely(VoterCommand command) {
        try {
            return execute(command);
        } catch (RuntimeException e) {
            LOG.warn("a change of the voters failed", e);
            return new CommandOutcome.Unknown(String.valueOf(e.getMessage()));
        }
    }

    private CommandOutcome execute(VoterCommand command) {
        if (!log.isLeader()) {
            return notController();
        }
        return switch (command) {
            case AddVoter(var voter) -> add(voter);
            case RemoveVoter(var nodeId, var directoryId) ->
                    remove(RaftPeerId.valueOf(nodeId + "-" + directoryId));
        };
    }

    private CommandOutcome add(QuorumVoter voter) {
        var current = log.voters();
        var endpoint = voter.endpoint();
        var added =
                RaftPeerIds.peer(
                        voter.nodeId() + "-" + voter.directoryId(),
                        endpoint.host(),
                        endpoint.port());
        var next = new ArrayList<RaftPeer>();
        for (var peer : current) {
            if (peer.getId().equals(added.getId())) {
                if (peer.getAddress().equals(added.getAddress())) {
                    return currentVoters();
                }
            } else if (RaftPeerIds.nodeId(peer.getId()) == voter.nodeId()) {
                return rejected(
                        CommandRejection.Code.VOTER_EXISTS,
                        "node %d votes with directory %s already"
                                .formatted(voter.nodeId(), RaftPeerIds.directoryId(peer.getId())));
            } else if (peer.getAddress().equals(added.getAddress())) {
                return rejected(
                        CommandRejection.Code.VOTER_NOT_READY,
                        "%s is the address of voter %d"
                                .formatted(peer.getAddress(), RaftPeerIds.nodeId(peer.getId())));
            } else {
                next.add(peer);
            }
        }
        // Ratis cannot tell an absent voter from a slow one, and would wait for its staging
        // timeout.
        if (!awaitListener(endpoint)) {
            return rejected(
                    CommandRejection.Code.VOTER_NOT_READY,
                    "the new voter does not answer: nothing listens at " + added.getAddress());
        }
        next.add(added);
        // The new one counts as live: it has to catch up before it votes.
        return checkQuorumRisk(next, added.getId()).orElseGet(() -> reconfigure(current, next));
    }

    /// Returns false if connections to the endpoint are refused for [#LISTEN_TIMEOUT_MS].
    private static boolean awaitListener(Endpoint endpoint) {
        var probe = new TcpBrokerProbe();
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
                    "node %d with directory %s is no voter"
                            .formatted(
                                    RaftPeerIds.nodeId(removed), RaftPeerIds.directoryId(removed)));
        }
        var rejection = checkQuorumRisk(next, removed);
        if (rejection.isPresent()) {
            return rejection.get();
        }
        if (removed.equals(log.peerId())) {
            return log.transferLeadership()
                    ? notController()
                    : rejected(
                            CommandRejection.Code.QUORUM_AT_RISK,
                            "no other voter took leadership over from the one to remove");
        }
        return reconfigure(current, next);
    }

    /// Whether enough of the voters-to-be answer. Each has to be heard after the question came: one
    /// that died a moment ago may have been heard just before.
    ///
    /// @param changed not asked whether it is live
    private Optional<CommandOutcome> checkQuorumRisk(List<RaftPeer> next, RaftPeerId changed) {
        var startNs = System.nanoTime();
        while (true) {
            var elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs);
            var liveness = log.liveVoters();
            var live =
                    next.stream()
                            .map(RaftPeer::getId)
                            .filter(
                                    id ->
                                            id.equals(changed)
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
                                "%d of %d voters would be live after the change"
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
            return new CommandOutcome.Unknown("the change of the voters takes too long");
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
                            "the new voter does not answer, or does not catch up");
            case ReconfigurationInProgressException _ ->
                    rejected(
                            CommandRejection.Code.VOTER_CHANGE_IN_PROGRESS,
                            "another change of the voters is on its way");
            case SetConfigurationException _ ->
                    rejected(
                            CommandRejection.Code.VOTER_CHANGE_IN_PROGRESS,
                            "the voters changed in the meantime");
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

    private CommandOutcome notController() {
        OptionalInt hint = log.leaderHint();
        return new CommandOutcome.NotController(hint);
    }

    private static CommandOutcome rejected(CommandRejection.Code code, String message) {
        return new CommandOutcome.Rejected(new CommandRejection(code, message), 0);
    }
}
