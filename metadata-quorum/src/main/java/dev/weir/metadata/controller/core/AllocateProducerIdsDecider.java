// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerCommand.AllocateProducerIds;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ProducerIdsAllocated;

import java.util.List;
import java.util.UUID;

/// Handles the [AllocateProducerIds] command by assigning the next block of producer ids to a
/// broker. Ids that a broker has not used when it stops are never reused.
///
/// A running producer can outlive the restore of a cluster. If a new producer got the same id, a
/// partition would acknowledge the batches of one as duplicates of the other's. The first block of
/// each controller activation therefore starts after a random gap. Nothing tells a restored cluster
/// which ids were assigned since the copy, so two producers still share an id with a probability of
/// at most 1 in [#MAX_GAP].
final class AllocateProducerIdsDecider {

    /// The number of producer ids in a block.
    static final int BLOCK_SIZE = 1_000;

    /// Exclusive. A producer id has 34 bits for the number, which thousands of gaps must fit.
    private static final int MAX_GAP = 8_000_000;

    private AllocateProducerIdsDecider() {}

    /// Returns the lowest id that an activation may assign.
    ///
    /// @param image the metadata at the start of the activation
    /// @param timelineId the activation's random id (ADR 0045)
    static long minProducerId(ClusterImage image, UUID timelineId) {
        return image.nextProducerId()
                + Math.floorMod(timelineId.getLeastSignificantBits(), MAX_GAP);
    }

    static ControllerDecision decide(AllocateProducerIds command, DecisionContext context) {
        long first = Math.max(context.image().nextProducerId(), context.minProducerId());
        return IncarnationValidator.validate(command.nodeId(), command.incarnation(), context)
                .orElseGet(
                        () ->
                                ControllerDecision.accept(
                                        List.of(new ProducerIdsAllocated(first, BLOCK_SIZE)),
                                        new CommandResult.ProducerIds(first, BLOCK_SIZE)));
    }
}
