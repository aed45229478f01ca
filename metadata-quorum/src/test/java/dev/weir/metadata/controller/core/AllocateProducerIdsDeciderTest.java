// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.AllocateProducerIdsDecider.BLOCK_SIZE;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.stream.LongStream;

class AllocateProducerIdsDeciderTest {

    @Test
    void clustersWithTheSameHistoryAllocateDifferentBlocks() {
        var blocks =
                LongStream.generate(() -> allocate(ControllerHarness.withBroker()) / BLOCK_SIZE)
                        .limit(20);

        // The gaps are random, so a few may coincide.
        assertThat(blocks.distinct()).hasSizeGreaterThan(12);
    }

    @Test
    void blocksOfOneActivationAreContiguous() {
        var log = ControllerHarness.withBroker();
        long end = allocate(log);

        assertThat(allocate(log)).isEqualTo(end + BLOCK_SIZE);
    }

    /// Returns the end of the new block.
    private static long allocate(ControllerHarness log) {
        log.submit(new ControllerCommand.AllocateProducerIds(1, incarnation(1)));
        log.commitAll();
        return log.image.nextProducerId();
    }
}
