// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests that [OfflinePartition] follows the contract of [ProduceListener].
class OfflinePartitionTest {

    @Test
    void releasesBatchAfterOutcome() {
        var replica = new AssignedReplica(1, new UUID(2, 1), new UUID(3, 1), true);
        var assignment =
                AssignmentBuilder.of(replica)
                        .leader(PartitionAssignment.NO_LEADER)
                        .epochs(0, 0)
                        .isr(List.of(1))
                        .build();
        var partition =
                new OfflinePartition(
                        new TopicIdPartition(new UUID(1, 1), 0), assignment, "I/O error");
        var calls = new ArrayList<Object>();

        partition.produce(
                new ProduceParams(
                        ByteBuffer.allocate(0), Acks.ALL, OptionalInt.empty(), Long.MAX_VALUE),
                new ProduceListener() {
                    @Override
                    public void onBatchReleased() {
                        calls.add("released");
                    }

                    @Override
                    public void onOutcome(ProduceOutcome outcome) {
                        calls.add(outcome);
                    }
                });

        assertThat(calls)
                .containsExactly(new ProduceOutcome.LogDirOffline("I/O error", false), "released");
    }
}
