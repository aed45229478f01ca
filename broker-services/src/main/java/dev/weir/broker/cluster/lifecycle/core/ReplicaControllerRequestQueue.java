// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent.FsyncCovered;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent.IsrProposed;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent.LeaderLacksRecords;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.replica.core.partition.AlterIsrOutcome;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.UUID;

/// Queues the requests that this broker's replicas send to the controller, such as ISR changes, and
/// limits how many are in flight. It never retries, because a replica resends an identical request
/// if it gets no response.
///
/// At most [LifecycleSettings#maxInFlightRequests] requests are in flight. Only the newest waiting
/// request of each kind is kept for each partition.
final class ReplicaControllerRequestQueue {

    private final int nodeId;
    private final UUID incarnation;
    private final int maxInFlight;
    private final LinkedHashMap<TopicIdPartition, IsrProposed> proposals = new LinkedHashMap<>();
    private final LinkedHashMap<TopicIdPartition, FsyncCovered> confirmations =
            new LinkedHashMap<>();
    private final LinkedHashMap<TopicIdPartition, LeaderLacksRecords> incompleteLeaderReports =
            new LinkedHashMap<>();
    private int inFlight;

    ReplicaControllerRequestQueue(int nodeId, UUID incarnation, int maxInFlight) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.maxInFlight = maxInFlight;
    }

    void addProposal(IsrProposed proposal) {
        proposals.put(proposal.partition(), proposal);
    }

    void addFsyncConfirmation(FsyncCovered confirmation) {
        confirmations.put(confirmation.partition(), confirmation);
    }

    void addIncompleteLeaderReport(LeaderLacksRecords report) {
        incompleteLeaderReports.put(report.partition(), report);
    }

    /// Frees the slot of a completed request.
    void onRequestCompleted() {
        inFlight--;
    }

    /// Sends waiting requests up to the in-flight limit, oldest first. ISR proposals go before
    /// fsync confirmations, because produce requests may be waiting for them.
    void dispatch(PendingControllerCalls calls, long nowMs, List<LifecycleEffect> effects) {
        while (inFlight < maxInFlight && !proposals.isEmpty()) {
            var proposal = proposals.pollFirstEntry().getValue();
            inFlight++;
            var purpose = new PendingControllerCalls.Purpose.IsrProposal(proposal);
            effects.add(calls.register(command(proposal), purpose, nowMs));
        }
        while (inFlight < maxInFlight && !confirmations.isEmpty()) {
            var confirmation = confirmations.pollFirstEntry().getValue();
            inFlight++;
            var purpose = new PendingControllerCalls.Purpose.PartitionReport();
            effects.add(calls.register(command(confirmation), purpose, nowMs));
        }
        while (inFlight < maxInFlight && !incompleteLeaderReports.isEmpty()) {
            var event = incompleteLeaderReports.pollFirstEntry().getValue();
            inFlight++;
            var command =
                    new ControllerCommand.ReportIncompleteLeader(
                            event.partition(),
                            nodeId,
                            incarnation,
                            event.report().leaderEpoch(),
                            event.report().isLossUncertain());
            effects.add(
                    calls.register(
                            command, new PendingControllerCalls.Purpose.PartitionReport(), nowMs));
        }
    }

    private ControllerCommand command(IsrProposed proposed) {
        var proposal = proposed.proposal();
        return new ControllerCommand.AlterPartition(
                proposed.partition(),
                nodeId,
                incarnation,
                proposal.leaderEpoch(),
                proposal.partitionEpoch(),
                proposal.isr());
    }

    private ControllerCommand command(FsyncCovered covered) {
        var confirmation = covered.confirmation();
        return new ControllerCommand.ConfirmFsync(
                covered.partition(),
                nodeId,
                incarnation,
                confirmation.leaderEpoch(),
                confirmation.partitionEpoch(),
                confirmation.covered());
    }

    /// Converts the controller's response to an ISR proposal into the result for the leader.
    static LifecycleEffect toProposalResult(IsrProposed proposed, CommandOutcome outcome) {
        var proposal = proposed.proposal();
        return new LifecycleEffect.CompleteIsrProposal(
                proposed.partition(),
                proposal.proposalNumber(),
                toProposalResult(outcome, proposal.partitionEpoch()));
    }

    private static AlterIsrOutcome toProposalResult(CommandOutcome outcome, int partitionEpoch) {
        return switch (outcome) {
            case CommandOutcome.Committed(CommandResult.PartitionUpdated(var state), _) ->
                    new AlterIsrOutcome.Accepted(
                            state.leaderEpoch(), state.partitionEpoch(), state.isr(), state.elr());
            case CommandOutcome.Rejected(var rejection, _) ->
                    rejection.code() == CommandRejection.Code.BUSY
                            ? new AlterIsrOutcome.Unknown()
                            : new AlterIsrOutcome.Rejected(
                                    rejection.code() == CommandRejection.Code.INELIGIBLE_REPLICA,
                                    partitionEpoch);
            case CommandOutcome.Committed _,
                    CommandOutcome.NotController _,
                    CommandOutcome.Unknown _ ->
                    new AlterIsrOutcome.Unknown();
        };
    }
}
