// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerCommand.ReportLogEnds;

/// Handles [ReportLogEnds], in which a broker reports where its logs of offline partitions end.
/// Accepted reports are stored in [ReportedLogEnds] for leader elections.
final class LogEndReportDecider {

    private LogEndReportDecider() {}

    static ControllerDecision decide(ReportLogEnds command, DecisionContext context) {
        return IncarnationValidator.validate(command.nodeId(), command.incarnation(), context)
                .orElseGet(() -> ControllerDecision.accept(new CommandResult.Done()));
    }

    /// Stores the log ends of those partitions whose elections may still need them.
    static void record(ReportLogEnds command, DecisionContext context) {
        command.ends()
                .forEach(
                        (partition, end) -> {
                            var isAwaited =
                                    context.image()
                                            .topics()
                                            .partition(partition)
                                            .map(p -> p.needsLogEnd(command.nodeId()))
                                            .orElse(false);
                            if (isAwaited) {
                                context.logEnds()
                                        .put(
                                                partition,
                                                command.nodeId(),
                                                command.incarnation(),
                                                end);
                            }
                        });
    }
}
