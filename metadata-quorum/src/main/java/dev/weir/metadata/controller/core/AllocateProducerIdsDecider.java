// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TimelinePosition;
import dev.weir.metadata.controller.core.ControllerCommand.AllocateProducerIds;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ProducerIdsAllocated;

import java.util.List;

/// Handles the [AllocateProducerIds] command by assigning the next block of producer ids to a
/// broker. Ids that a broker has not used when it stops are never reused.
///
/// A running producer can outlive the restore of a cluster. If a new producer got the same id, a
/// partition would acknowledge the batches of one as duplicates of the other's. The first block of
/// each timeline (ADR 0045) therefore starts after a random gap. That makes a shared id unlikely,
/// but not impossible, because nothing tells a restored cluster which ids were assigned since the
/// copy.
final class AllocateProducerIdsDecider {

    /// The number of producer ids in a block.
    static final int BLOCK_SIZE = 1_000;

    /// Exclusive. A producer id has 34 bits for the number, which thousands of gaps must fit.
    private static final int MAX_GAP_BLOCKS = 8_000;

    private AllocateProducerIdsDecider() {}

    private static long firstOfNextBlock(ClusterImage image) {
        long next = image.nextProducerId();
        var timeline = image.position().map(TimelinePosition::timelineId).orElse(null);
        if (timeline == null) {
            return next;
        }
        // The blocks of a timeline are contiguous, so all start at the same remainder of the block
        // size. Its id determines that remainder, and any other shows that it has no block yet.
        int alignment =
                Math.floorMod(
                        Math.floorMod(timeline.getMostSignificantBits(), BLOCK_SIZE) - next,
                        BLOCK_SIZE);
        long gapBlocks = Math.floorMod(timeline.getLeastSignificantBits(), MAX_GAP_BLOCKS);
        return alignment == 0 ? next : next + alignment + gapBlocks * BLOCK_SIZE;
    }

    static ControllerDecision decide(AllocateProducerIds command, DecisionContext context) {
        long first = firstOfNextBlock(context.image());
        return IncarnationValidator.validate(command.nodeId(), command.incarnation(), context)
                .orElseGet(
                        () ->
                                ControllerDecision.accept(
                                        List.of(new ProducerIdsAllocated(first, BLOCK_SIZE)),
                                        new CommandResult.ProducerIds(first, BLOCK_SIZE)));
    }
}
