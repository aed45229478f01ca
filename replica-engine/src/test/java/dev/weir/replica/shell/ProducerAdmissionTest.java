// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.log.producer.ProducerStates;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.OptionalInt;

/// Tests how a leader responds when a user or client has used up its share of the node's memory for
/// producer state.
class ProducerAdmissionTest {

    private final PartitionFixture fixture = PartitionFixture.leading();

    @Test
    void rejectsOnlyNewProducersOfTheOwnerUntilOneIsIdle() {
        fixture.partition.log().limitProducers(new ProducerStateBudget(16_000), fixture.wallMs);
        int refused = 0;
        while (refused < 1_000
                && produce("tenant", refused, 0) instanceof ProduceOutcome.Accepted) {
            refused++;
        }

        assertThat(produce("tenant", refused, 0)).isInstanceOf(ProduceOutcome.Overloaded.class);
        assertThat(produce("tenant", 0, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(fixture.partition.log().logEndOffset())
                .as("without the retry")
                .isEqualTo(refused);
        assertThat(produce("tenant", 0, 1)).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(produce("alice", 9_000, 0)).isInstanceOf(ProduceOutcome.Accepted.class);

        fixture.wallMs += ProducerStates.RETRY_WINDOW_MS + ProducerStates.EVICTION_DELAY_MS;

        assertThat(produce("tenant", refused, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(produce("tenant", 1, 1)).isEqualTo(new ProduceOutcome.UnknownProducerId(1));
        assertThat(produce("tenant", 1, 1, true)).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(produce("tenant", 1, 3, true))
                .isEqualTo(new ProduceOutcome.OutOfOrderSequence(1, 2, 3));
        assertThat(produce("alice", 9_000, 1)).isInstanceOf(ProduceOutcome.Accepted.class);
    }

    @Test
    void retryOfADroppedProducerIsRefusedWhateverItsSequence() {
        for (int id = 0; id < 200; id++) {
            assertThat(produce("tenant", id, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
        }

        fixture.partition.log().limitProducers(new ProducerStateBudget(3_000), fixture.wallMs);

        assertThat(produce("tenant", 0, 0, true)).isInstanceOf(ProduceOutcome.Overloaded.class);
        assertThat(produce("tenant", 0, 1, true)).isInstanceOf(ProduceOutcome.Overloaded.class);
        assertThat(produce("tenant", 199, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(fixture.partition.log().logEndOffset()).isEqualTo(200);
    }

    private ProduceOutcome produce(String user, long producerId, int sequence) {
        return produce(user, producerId, sequence, false);
    }

    private ProduceOutcome produce(
            String user, long producerId, int sequence, boolean allowsAnyFirstSequence) {
        var outcomes = new ArrayList<ProduceOutcome>();
        fixture.partition.produce(
                new ProduceParams(
                        TestBatches.sequenced(producerId, 0, sequence, "value"),
                        Acks.ALL,
                        OptionalInt.empty(),
                        Long.MAX_VALUE,
                        false,
                        "",
                        new ProducerOwner(ResourceOwner.user(user)),
                        allowsAnyFirstSequence,
                        null),
                outcomes::add);
        fixture.settle();
        return outcomes.getFirst();
    }
}
