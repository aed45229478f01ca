// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerCommand.AllocateProducerIds;
import dev.weir.metadata.record.ProducerIdsAllocated;

import java.util.List;

/// Handles the [AllocateProducerIds] command by assigning the next block of producer ids to a
/// broker. Ids that a broker has not used when it stops are never reused.
final class AllocateProducerIdsDecider {

    /// The number of producer ids in a block.
    static final int BLOCK_SIZE = 1_000;

    private AllocateProducerIdsDecider() {}

    static ControllerDecision decide(AllocateProducerIds command, DecisionContext context) {
        var first = context.image().nextProducerId();
        return IncarnationValidator.validate(command.nodeId(), command.incarnation(), context)
                .orElseGet(
                        () ->
                                ControllerDecision.accept(
                                        List.of(new ProducerIdsAllocated(first, BLOCK_SIZE)),
                                        new CommandResult.ProducerIds(first, BLOCK_SIZE)));
    }
}
