// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.voters;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.QuorumRole;
import dev.weir.broker.foundation.metadata.QuorumRoleAdmin;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.voters.core.VoterSelection;
import dev.weir.broker.service.admin.voters.core.VoterStepPlanner;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.CommittedVoters;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.QuorumVoter;
import dev.weir.time.Clock;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/// Executes one request to change the voters of the metadata quorum, for [VoterChangeService].
///
/// It reads the current voters from the quorum leader, checks the requested nodes, and plans the
/// change as a series of steps. It then starts the Raft servers of the new voters, and asks the
/// leader to commit the steps one at a time.
///
/// Blocks its thread. Failures are thrown as [ApiException].
final class VoterChangeOperation {
    /// How long to wait for a leader that has no other voter change in progress.
    private static final long LEADER_TIMEOUT_MS = 10_000;

    private static final long REFRESH_TIMEOUT_MS = 5_000;
    private static final long RETRY_MS = 100;

    /// Stands for the id of a directory that gets a new one when its node is prepared.
    private static final long UNASSIGNED_DIRECTORY = 0;

    private final MetadataSource metadata;
    private final CommandSubmitter submitter;
    private final int maxSteps;
    private final RequestContext caller;
    private final int leaderId;
    private final CommittedVoters current;
    private final List<String> warnings = new ArrayList<>();

    /// Reads the current voters.
    ///
    /// @param maxSteps the number of steps to commit; 0 only validates
    VoterChangeOperation(
            MetadataSource metadata,
            CommandSubmitter submitter,
            int maxSteps,
            RequestContext caller) {
        this.metadata = metadata;
        this.submitter = submitter;
        this.maxSteps = maxSteps;
        this.caller = caller;
        var leader = awaitLeader();
        this.leaderId = leader.nodeId();
        this.current = withoutStoppedVoters(leader.committed().orElseThrow());
    }

    /// The leader counts a voter as live for an election timeout after it has stopped.
    private CommittedVoters withoutStoppedVoters(CommittedVoters committed) {
        var live = new HashSet<>(committed.liveNodeIds());
        for (var voter : committed.voters()) {
            if (live.contains(voter.nodeId()) && !isRunning(voter)) {
                live.remove(voter.nodeId());
            }
        }
        return new CommittedVoters(committed.index(), committed.voters(), live);
    }

    private boolean isRunning(QuorumVoter voter) {
        var ownId = Optional.of(voter.directoryId());
        return metadata.roleAdmin(voter.nodeId())
                .describe()
                .thenApply(role -> role.directoryId().equals(ownId))
                .exceptionally(_ -> false)
                .join();
    }

    private QuorumRole awaitLeader() {
        long endMs =
                Clock.SYSTEM.monotonicMs()
                        + caller.timeoutMs(Clock.SYSTEM.monotonicMs(), LEADER_TIMEOUT_MS);
        while (true) {
            var leader = metadata.status().leaderId();
            var role =
                    leader.isPresent() ? describe(leader.getAsInt()) : Optional.<QuorumRole>empty();
            if (role.flatMap(QuorumRole::committed).isPresent()) {
                return role.orElseThrow();
            }
            if (Clock.SYSTEM.monotonicMs() >= endMs) {
                throw role.isPresent()
                        ? error(
                                ErrorReason.VOTER_CHANGE_IN_PROGRESS,
                                "another voter change is in progress")
                        : error(
                                ErrorReason.NO_CONTROLLER,
                                "the metadata quorum has no leader; start a majority of the"
                                        + " voters");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
        }
    }

    List<Integer> currentNodeIds() {
        return VoterStepPlanner.nodeIds(current.voters());
    }

    /// Changes the voters to `nodeIds`.
    VoterChangeResult alter(SortedSet<Integer> nodeIds) {
        nodeIds.forEach(this::requireKnown);
        var target = new ArrayList<QuorumVoter>();
        var problems = new ArrayList<String>();
        for (int nodeId : nodeIds) {
            var role = describe(nodeId);
            var voter = role.map(this::asVoter).or(() -> currentVoter(nodeId));
            target.add(voter.orElseThrow(() -> notRunning(nodeId)));
            if (role.isEmpty()) {
                problems.add(notRunning(nodeId).error().message());
            } else if (!isJoining(target.getLast()) && !current.liveNodeIds().contains(nodeId)) {
                problems.add(
                        "voter %d does not respond to the quorum leader at %s; check its log and the network, or leave it out"
                                .formatted(nodeId, target.getLast().endpoint()));
            } else if (role.get().startsOwnQuorum() && nodeIds.size() > 1) {
                warnings.add(
                        "the configuration of node %d names no other node and no directory id, so the node would start a second quorum if it were formatted again; add cluster.bootstrap to its configuration file"
                                .formatted(nodeId));
            }
        }
        boolean isResized =
                !List.copyOf(nodeIds).equals(VoterStepPlanner.nodeIds(current.voters()));
        if (!problems.isEmpty() && (isResized || target.stream().anyMatch(this::isJoining))) {
            throw error(ErrorReason.VOTER_NOT_READY, problems.getFirst());
        }
        warnings.addAll(problems);
        warnAboutSize(nodeIds.size());
        VoterSelection.rackWarning(metadata.image().brokers(), List.copyOf(nodeIds))
                .ifPresent(warnings::add);
        return change(target);
    }

    /// Replaces the previous directory of one voter.
    VoterChangeResult replace(int nodeId) {
        if (currentVoter(nodeId).isEmpty()) {
            throw error(ErrorReason.UNKNOWN_VOTER, "node %d is not a voter".formatted(nodeId));
        }
        var role =
                describe(nodeId)
                        .orElseThrow(
                                () ->
                                        error(
                                                ErrorReason.VOTER_NOT_READY,
                                                "node %d is not running as a broker; format its new disk and start it first, or retry in a few seconds if it is starting"
                                                        .formatted(nodeId)));
        return change(
                current.voters().stream()
                        .map(voter -> voter.nodeId() == nodeId ? asVoter(role) : voter)
                        .toList());
    }

    private void requireKnown(int nodeId) {
        if (currentVoter(nodeId).isPresent()) {
            return;
        }
        var brokers = metadata.image().brokers();
        if (brokers.broker(nodeId).isEmpty()) {
            throw error(
                    ErrorReason.UNKNOWN_BROKER,
                    "node %d is not registered; start it before making it a voter"
                            .formatted(nodeId));
        }
        var membership = brokers.membership(nodeId);
        if (membership == BrokerMembership.DECOMMISSIONING
                || membership == BrokerMembership.DECOMMISSIONED) {
            throw error(
                    ErrorReason.VOTER_NOT_READY,
                    "node %d is leaving the cluster; choose another node".formatted(nodeId));
        }
    }

    private void warnAboutSize(int size) {
        if (size % 2 == 0) {
            warnings.add(
                    "%d voters tolerate no more failures than %d; prefer an odd number"
                            .formatted(size, size - 1));
        } else if (size == 1 && current.voters().size() > 1) {
            warnings.add(
                    "with one voter, the metadata has a single copy and the quorum tolerates no"
                            + " failure");
        }
    }

    /// Returns the identity with which a node would vote. An existing voter keeps its recorded
    /// address, except a sole voter: nothing has used its address, which is often on loopback.
    private QuorumVoter asVoter(QuorumRole role) {
        var directoryId = role.directoryId().orElse(new UUID(UNASSIGNED_DIRECTORY, role.nodeId()));
        return currentVoter(role.nodeId())
                .filter(
                        voter ->
                                voter.directoryId().equals(directoryId)
                                        && current.voters().size() > 1)
                .orElse(new QuorumVoter(role.nodeId(), directoryId, role.quorumAddress()));
    }

    private VoterChangeResult change(List<QuorumVoter> target) {
        if (target.stream().anyMatch(this::isJoining)) {
            requireUsableAddresses(target);
        }
        var steps = plan(target);
        var _ = prepare(target, true);
        int count = Math.min(maxSteps, steps.size());
        if (count > 0) {
            steps = plan(prepare(target, false));
        }
        var described = new ArrayList<VoterChangeResult.Step>();
        var before = current.voters();
        for (var after : steps) {
            var step = VoterChangeResult.Step.between(before, after);
            if (described.size() < count) {
                commit(new ControllerCommand.ReplaceVoters(before, after));
                refreshRoles(step);
            }
            described.add(step);
            before = after;
        }
        return new VoterChangeResult(
                VoterStepPlanner.nodeIds(current.voters()), described, count, warnings);
    }

    private static void requireUsableAddresses(List<QuorumVoter> target) {
        for (var voter : target) {
            for (var other : target) {
                if (voter.nodeId() < other.nodeId() && voter.endpoint().equals(other.endpoint())) {
                    throw error(
                            ErrorReason.VOTER_NOT_READY,
                            "nodes %d and %d have the same quorum address %s; give each its own quorum.listen.address"
                                    .formatted(voter.nodeId(), other.nodeId(), voter.endpoint()));
                }
                if (voter.endpoint().isLoopback() && !other.endpoint().isLoopback()) {
                    throw error(
                            ErrorReason.VOTER_NOT_READY,
                            "node %d has the loopback quorum address %s, which node %d cannot reach from %s; set its quorum.listen.address and restart it"
                                    .formatted(
                                            voter.nodeId(),
                                            voter.endpoint(),
                                            other.nodeId(),
                                            other.endpoint().host()));
                }
            }
        }
    }

    private List<List<QuorumVoter>> plan(List<QuorumVoter> target) {
        return switch (VoterStepPlanner.plan(current, target, leaderId)) {
            case VoterStepPlanner.Plan.Steps(var steps) -> steps;
            case VoterStepPlanner.Plan.NoMajority(var voters, var down) ->
                    throw error(
                            ErrorReason.QUORUM_AT_RISK,
                            "the voters %s would have no live majority, because %s are down"
                                    .formatted(voters, down));
        };
    }

    /// Prepares the new voters, and returns `target` with their final directory ids.
    ///
    /// If the change fails afterwards, their Raft servers keep running idle, and a later change
    /// uses them.
    private List<QuorumVoter> prepare(List<QuorumVoter> target, boolean validateOnly) {
        var live =
                current.voters().stream()
                        .filter(voter -> current.liveNodeIds().contains(voter.nodeId()))
                        .map(voter -> VoterStepPlanner.withTargetAddress(voter, target))
                        .toList();
        return target.stream()
                .map(voter -> isJoining(voter) ? prepare(voter, live, validateOnly) : voter)
                .toList();
    }

    private QuorumVoter prepare(QuorumVoter voter, List<QuorumVoter> live, boolean validateOnly) {
        int nodeId = voter.nodeId();
        var directoryId = await(nodeId, metadata.roleAdmin(nodeId).prepare(live, validateOnly));
        return new QuorumVoter(
                nodeId, directoryId.orElseThrow(() -> notRunning(nodeId)), voter.endpoint());
    }

    private void commit(ControllerCommand.ReplaceVoters command) {
        try {
            var _ =
                    submitter
                            .submit(command, CommandResult.VotersUpdated.class, caller)
                            .toCompletableFuture()
                            .join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof ApiException rejection ? rejection : e;
        }
    }

    /// Lets the affected nodes change their role at once. The leader no longer sends metadata to a
    /// removed voter, which would otherwise notice only after an election timeout.
    private void refreshRoles(VoterChangeResult.Step step) {
        var refreshes =
                Stream.concat(step.removed().stream(), step.added().stream())
                        .distinct()
                        .map(nodeId -> metadata.roleAdmin(nodeId).refresh())
                        .toArray(CompletableFuture<?>[]::new);
        var _ =
                CompletableFuture.allOf(refreshes)
                        .orTimeout(
                                caller.timeoutMs(Clock.SYSTEM.monotonicMs(), REFRESH_TIMEOUT_MS),
                                TimeUnit.MILLISECONDS)
                        .handle((_, failure) -> failure == null)
                        .join();
    }

    private Optional<QuorumRole> describe(int nodeId) {
        // Another node may have taken over the address of a stopped one.
        return await(nodeId, metadata.roleAdmin(nodeId).describe())
                .filter(role -> role.nodeId() == nodeId);
    }

    /// Returns a node's response, or empty if it does not respond.
    private static <T> Optional<T> await(int nodeId, CompletableFuture<T> response) {
        try {
            return Optional.of(response.join());
        } catch (CompletionException e) {
            if (e.getCause() instanceof QuorumRoleAdmin.RefusedException refused) {
                throw error(
                        ErrorReason.VOTER_NOT_READY,
                        "node %d cannot take part in the change: %s"
                                .formatted(nodeId, refused.getMessage()));
            }
            return Optional.empty();
        }
    }

    private Optional<QuorumVoter> currentVoter(int nodeId) {
        return current.voters().stream().filter(voter -> voter.nodeId() == nodeId).findFirst();
    }

    private boolean isJoining(QuorumVoter voter) {
        return !current.contains(voter.directoryId());
    }

    private static ApiException notRunning(int nodeId) {
        return error(
                ErrorReason.VOTER_NOT_READY,
                "node %d does not respond; start it, or leave it out, or retry in a few seconds if it is starting"
                        .formatted(nodeId));
    }

    private static ApiException error(ErrorReason reason, String message) {
        return new ApiException(ApiError.of(reason, message));
    }
}
