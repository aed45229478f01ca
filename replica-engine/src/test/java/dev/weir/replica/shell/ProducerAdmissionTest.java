// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.ResourceOwner;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.ProduceOutcome;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.OptionalInt;

/// Tests how a leader responds when an owner is at its share of the node's producer state.
class ProducerAdmissionTest {

    private final PartitionFixture fixture = PartitionFixture.leading();

    @Test
    void rejectsOnlyNewProducersOfTheOwnerUntilOneIsIdle() {
        var budget = new ProducerStateBudget(10L * ProducerStateBudget.PRODUCER_BYTES);
        fixture.partition.log().limitProducers(budget);
        for (int id = 0; id < 8; id++) {
            assertThat(produce("tenant", id, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
        }

        assertThat(produce("tenant", 8, 0)).isInstanceOf(ProduceOutcome.Overloaded.class);
        assertThat(produce("tenant", 0, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(fixture.partition.log().logEndOffset()).as("without the retry").isEqualTo(8);
        assertThat(produce("tenant", 0, 1)).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(produce("alice", 9, 0)).isInstanceOf(ProduceOutcome.Accepted.class);

        fixture.wallMs += ProducerStateBudget.MIN_IDLE_MS;

        assertThat(produce("tenant", 8, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(produce("tenant", 1, 1)).isEqualTo(new ProduceOutcome.UnknownProducerId(1));
        assertThat(produce("alice", 9, 1)).isInstanceOf(ProduceOutcome.Accepted.class);
    }

    private ProduceOutcome produce(String user, long producerId, int sequence) {
        var outcomes = new ArrayList<ProduceOutcome>();
        fixture.partition.produce(
                new ProduceParams(
                        TestBatches.sequenced(producerId, 0, sequence, "value"),
                        Acks.ALL,
                        OptionalInt.empty(),
                        Long.MAX_VALUE,
                        false,
                        "",
                        new ProducerOwner(ResourceOwner.user(user))),
                outcomes::add);
        fixture.settle();
        return outcomes.getFirst();
    }
}
