// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerCommand.AllocateProducerIds;
import dev.weir.metadata.record.ProducerIdsAllocated;

import java.util.List;

/// Decides [AllocateProducerIds]: the next block. One that is lost with its broker stays unused.
final class AllocateProducerIdsDecider {

    /// Ids in one block.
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
