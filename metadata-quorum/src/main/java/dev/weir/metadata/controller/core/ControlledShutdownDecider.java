// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerCommand.StartShutdown;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayList;

/// Handles [StartShutdown]: marks the broker as shutting down and transfers its partition
/// leaderships to other live ISR members.
///
/// One command transfers as many leaderships as fit in a metadata batch. The broker repeats it
/// until no more can be transferred.
final class ControlledShutdownDecider {

    private ControlledShutdownDecider() {}

    static ControllerDecision decide(StartShutdown command, DecisionContext context) {
        var nodeId = command.nodeId();
        var stale = IncarnationValidator.validate(nodeId, command.incarnation(), context);
        if (stale.isPresent()) {
            return stale.get();
        }
        var broker = context.image().brokers().broker(nodeId).orElseThrow();
        var records = new ArrayList<MetadataRecord>();
        if (!broker.isShuttingDown()) {
            var number = broker.registration().registrationNumber();
            records.add(new BrokerShutdownStarted(nodeId, number));
        }
        var stopping = context.with(context.image().with(records));
        records.addAll(
                ControllerMaintenance.reconcilePartitions(
                        stopping, ControllerMaintenance.MAX_RECORDS));
        var remaining = context.image().with(records).topics().counts().leaders().of(nodeId);
        return ControllerDecision.accept(
                records, new CommandResult.ShutdownProgress((int) remaining));
    }
}
