// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.voters;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.command.CommandSubmitter;

import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/// Changes the voters of the metadata quorum to a target set of nodes, while the cluster serves
/// clients (ADR 0031). No node has to be restarted. Thread-safe; no method blocks.
///
/// Changes are idempotent: if a call fails or its deadline passes between two steps, repeating the
/// call continues with the remaining steps. A rejected request throws, or fails its stage with, an
/// [ApiException].
///
/// Validation cannot tell whether the quorum leader can reach a new voter. If it cannot, the step
/// fails with `VOTER_NOT_READY` although a dry run has passed, and the voters stay as they were.
public final class VoterChangeService {
    /// The largest supported quorum. Every further voter slows down each commit.
    public static final int MAX_VOTERS = 9;

    /// The value of `maxSteps` that completes the change.
    public static final int ALL_STEPS = Integer.MAX_VALUE;

    private static final int MAX_CONCURRENT_CALLS = 8;

    private final MetadataSource metadata;
    private final AccessControl access;
    private final CommandSubmitter submitter;
    private final Semaphore calls = new Semaphore(MAX_CONCURRENT_CALLS);

    public VoterChangeService(
            MetadataSource metadata, AccessControl access, CommandSubmitter submitter) {
        this.metadata = metadata;
        this.access = access;
        this.submitter = submitter;
    }

    /// Returns the node ids of the voters in this node's view of the quorum, ascending. On an
    /// observer, the view can be about a second old.
    public List<Integer> voters() {
        return metadata.status().voters().stream().map(voter -> voter.nodeId()).sorted().toList();
    }

    /// Returns the node ids of the voters that the quorum leader has committed, ascending. Fails if
    /// there is no leader, or if a voter change does not end in time.
    public CompletionStage<List<Integer>> committedVoters(RequestContext caller) {
        access.requireOperate(caller);
        return run(0, caller, VoterChangeOperation::currentNodeIds);
    }

    /// Makes exactly the nodes in `target` the voters.
    ///
    /// @param target the node ids of running brokers, in any order
    /// @param validateOnly whether to check and plan the change without making it
    /// @return a stage that completes when the last step is committed
    public CompletionStage<VoterChangeResult> alterVoters(
            Collection<Integer> target, boolean validateOnly, RequestContext caller) {
        return alterVoters(target, validateOnly ? 0 : ALL_STEPS, caller);
    }

    /// Plans a change to the nodes in `target`, and commits its first `maxSteps` steps.
    public CompletionStage<VoterChangeResult> alterVoters(
            Collection<Integer> target, int maxSteps, RequestContext caller) {
        access.requireOperate(caller);
        if (target.isEmpty() || target.size() > MAX_VOTERS) {
            throw new ApiException(
                    ApiError.badField(
                            "node_ids",
                            "must name 1 to %d nodes, but names %d"
                                    .formatted(MAX_VOTERS, target.size())));
        }
        var nodeIds = new TreeSet<Integer>();
        for (int nodeId : target) {
            if (!nodeIds.add(nodeId)) {
                throw new ApiException(
                        ApiError.badField(
                                "node_ids",
                                "names node %d twice; name each voter once".formatted(nodeId)));
            }
        }
        return run(maxSteps, caller, operation -> operation.alter(nodeIds));
    }

    /// Makes the current metadata directory of a node a voter in place of its previous one, in one
    /// step. Other voters stay as they are, even if they are down.
    public CompletionStage<VoterChangeResult> replaceVoter(
            int nodeId, boolean validateOnly, RequestContext caller) {
        access.requireOperate(caller);
        return run(validateOnly ? 0 : ALL_STEPS, caller, operation -> operation.replace(nodeId));
    }

    private <T> CompletionStage<T> run(
            int maxSteps, RequestContext caller, Function<VoterChangeOperation, T> change) {
        if (!calls.tryAcquire()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.VOTER_CHANGE_IN_PROGRESS,
                            "too many voter changes are in progress"));
        }
        return CompletableFuture.supplyAsync(
                        () ->
                                change.apply(
                                        new VoterChangeOperation(
                                                metadata, submitter, maxSteps, caller)),
                        Thread::startVirtualThread)
                .whenComplete((_, _) -> calls.release());
    }
}
