// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.ReportFailedDirectory;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayList;
import java.util.UUID;

/// Handles [ReportFailedDirectory] by marking a broker's log directory as failed.
/// [RegisterBrokerDecider] restores failed directories.
final class DirectoryFailureDecider {

    private DirectoryFailureDecider() {}

    /// Marks the directory as failed and, in the same batch, elects new leaders for as many of its
    /// partitions as fit.
    static ControllerDecision decide(ReportFailedDirectory command, DecisionContext context) {
        var stale = IncarnationValidator.validate(command.nodeId(), command.incarnation(), context);
        if (stale.isPresent()) {
            return stale.get();
        }
        var broker = context.image().brokers().broker(command.nodeId()).orElseThrow();
        if (!hasDirectory(broker, command.directoryId())) {
            return ControllerDecision.reject(
                    Code.WRONG_DIRECTORY,
                    "broker "
                            + command.nodeId()
                            + " has no log directory with id "
                            + command.directoryId());
        }
        if (broker.failedDirectories().contains(command.directoryId())) {
            return ControllerDecision.accept(new CommandResult.Done());
        }
        var records = new ArrayList<MetadataRecord>();
        records.add(new DirectoryFailed(command.nodeId(), command.directoryId()));
        var failed = context.with(context.image().with(records));
        records.addAll(
                ControllerMaintenance.reconcilePartitions(
                        failed, ControllerMaintenance.MAX_RECORDS));
        return ControllerDecision.accept(records, new CommandResult.Done());
    }

    private static boolean hasDirectory(BrokerState broker, UUID directoryId) {
        return broker.registration().directories().contains(directoryId);
    }
}
