// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.WALL_MS;
import static dev.weir.replica.core.ReplicaHarness.alone;
import static dev.weir.replica.core.ReplicaHarness.plain;
import static dev.weir.replica.core.ReplicaHarness.sequenced;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;

import org.junit.jupiter.api.Test;

import java.util.OptionalLong;

/// Tests the offsets and timestamps that a leader gives to batches, including those that are copied
/// from another log.
class ProduceProcessorTest {

    private final ReplicaHarness leader = new ReplicaHarness();

    ProduceProcessorTest() {
        leader.image(
                alone(1), new PartitionConfig(Durability.REPLICATED, 1, 0, 0, 1_000, true, false));
    }

    private long appendTimeAt(long wallMs) {
        leader.wallMs = wallMs;
        leader.produce("at " + wallMs, plain(1), Acks.ALL);
        return leader.receipt("at " + wallMs).logAppendTimeMs();
    }

    @Test
    void logAppendTimeIgnoresReorderingButFollowsACorrectedClock() {
        assertThat(appendTimeAt(5_000)).isEqualTo(5_000);
        assertThat(appendTimeAt(4_000)).isEqualTo(5_000);
        assertThat(appendTimeAt(3_999)).isEqualTo(3_999);
    }

    @Test
    void duplicateGetsTheLogAppendTimeOfTheOriginal() {
        leader.holdAppends = true;
        leader.wallMs = WALL_MS + 5;
        leader.produce("a", sequenced(7, 0, 0, 1), Acks.LEADER);
        leader.wallMs = WALL_MS + 9;
        leader.produce("again", sequenced(7, 0, 0, 1), Acks.LEADER);
        assertThat(leader.replica.isDrained()).isFalse();

        leader.completeAppends();

        assertThat(leader.receipt("again").logAppendTimeMs()).isEqualTo(WALL_MS + 5);
    }

    @Test
    void copiedBatchMustStartAtTheLogEndAndKeepsItsTimestamps() {
        leader.produce("a", plain(2), OptionalLong.of(0), "");
        leader.produce("gap", plain(1), OptionalLong.of(3), "");

        assertThat(leader.receipt("a").logAppendTimeMs()).isEqualTo(ProduceReceipt.NO_TIMESTAMP);
        assertThat(leader.outcome("gap")).contains(new ProduceOutcome.OffsetMismatch(3, 2));
    }
}
