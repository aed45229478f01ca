// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.record.MetadataChangeAuthor;

import java.util.Optional;

/// Routes each controller command to the class that handles it. Deterministic and free of side
/// effects.
final class CommandDispatcher {

    private CommandDispatcher() {}

    static ControllerDecision decide(ControllerCommand command, DecisionContext context) {
        var decision = route(command, context);
        // Each part of a combined command has been validated by itself.
        return command.withoutAuthor() instanceof ControllerCommand.Combined
                ? decision
                : TopicConfigShareValidator.validate(decision, context);
    }

    private static ControllerDecision route(ControllerCommand command, DecisionContext context) {
        return switch (command) {
            case ControllerCommand.Attributed(ControllerCommand.AlterReassignments alter, var by) ->
                    AlterReassignmentsDecider.decide(alter, by.isAuthenticatedUser(), context);
            case ControllerCommand.Attributed(ControllerCommand.AlterConfigs alter, var by) ->
                    AlterConfigsDecider.decide(
                            alter, by.kind() == MetadataChangeAuthor.Kind.SUPER_USER, context);
            case ControllerCommand.Attributed(ControllerCommand.Combined(var parts), var by) ->
                    CombinedCommandDecider.decide(parts, Optional.of(by), context);
            case ControllerCommand.Attributed(var inner, _) -> route(inner, context);
            case ControllerCommand.Combined(var parts) ->
                    CombinedCommandDecider.decide(parts, Optional.empty(), context);
            case ControllerCommand.CreateTopic create -> CreateTopicDecider.decide(create, context);
            case ControllerCommand.DeleteTopic delete -> DeleteTopicDecider.decide(delete, context);
            case ControllerCommand.AlterTopic alter -> AlterTopicDecider.decide(alter, context);
            case ControllerCommand.AlterConfigs alter ->
                    AlterConfigsDecider.decide(alter, false, context);
            case ControllerCommand.GetRegistration(var nodeId) ->
                    RegisterBrokerDecider.currentRegistration(nodeId, context);
            case ControllerCommand.RegisterBroker register ->
                    RegisterBrokerDecider.decide(register, context);
            case ControllerCommand.UnregisterBroker(var nodeId) ->
                    UnregisterBrokerDecider.decide(nodeId, context);
            case ControllerCommand.StartShutdown start ->
                    ControlledShutdownDecider.decide(start, context);
            case ControllerCommand.AllocateProducerIds allocate ->
                    AllocateProducerIdsDecider.decide(allocate, context);
            case ControllerCommand.AlterPartition alter ->
                    AlterPartitionDecider.decide(alter, context);
            case ControllerCommand.ConfirmFsync confirm ->
                    ConfirmFsyncDecider.decide(confirm, context);
            case ControllerCommand.ReportIncompleteLeader report ->
                    IncompleteLeaderDemotion.decide(report, context);
            case ControllerCommand.ReportLogEnds report ->
                    LogEndReportDecider.decide(report, context);
            case ControllerCommand.ReportFaultyReplicas(var nodeId, var process, _, _) ->
                    IncarnationValidator.validate(nodeId, process, context)
                            .orElseGet(() -> ControllerDecision.accept(new CommandResult.Done()));
            case ControllerCommand.ReportVerifiedReplicas report ->
                    VerifiedReplicasDecider.decide(report, context);
            case ControllerCommand.ReportFileConfigs report ->
                    TopicDefaultsReportDecider.decide(report, context);
            case ControllerCommand.ElectLeaders elect -> RequestedElection.decide(elect, context);
            case ControllerCommand.DeleteRecords delete ->
                    DeleteRecordsDecider.decide(delete, context);
            case ControllerCommand.RemoteLogCommand change ->
                    RemoteLogDecider.decide(change, context.image());
            case ControllerCommand.AcknowledgeLoss loss ->
                    AcknowledgeLossDecider.decide(loss, context.image());
            case ControllerCommand.ReportFailedDirectory report ->
                    DirectoryFailureDecider.decide(report, context);
            case ControllerCommand.AlterReassignments alter ->
                    AlterReassignmentsDecider.decide(alter, false, context);
            case ControllerCommand.ChangeMembership change ->
                    MembershipDecider.decide(change, context);
            case ControllerCommand.FinalizeUpgrade upgrade ->
                    FinalizeUpgradeDecider.decide(upgrade, context);
            case ControllerCommand.SecurityCommand change ->
                    SecurityDecider.decide(change, context.image());
            case ControllerCommand.VoterCommand voters ->
                    throw new IllegalStateException(
                            "voter changes must be handled by the event loop, not the controller"
                                    + " state machine: "
                                    + voters);
        };
    }
}
