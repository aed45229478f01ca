// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/// Tests offset lookups that arrive while the only in-sync replica has a flush pending.
class LatestOffsetTest {

    private final PartitionFixture fixture = PartitionFixture.leading();

    @Test
    void latestOffsetOfSoleReplicaIncludesAcksLeaderWrites() {
        fixture.produce("a", TestBatches.of("1"), Acks.LEADER);
        fixture.produce("b", TestBatches.of("2"), Acks.LEADER);
        assertThat(fixture.outcomes).containsOnlyKeys("a", "b");

        var outcomes = queryLatest();

        assertThat(outcomes).isEmpty();
        fixture.runFlush();
        assertThat(outcomes).as("the first flush began before b").isEmpty();
        fixture.produce("c", TestBatches.of("3"), Acks.LEADER);
        fixture.runFlush();
        assertThat(outcomes).extracting(LatestOffsetTest::offsetOf).containsExactly(2L);
    }

    @Test
    void latestOffsetStopsWaitingForAFlushThatHangs() {
        fixture.produce("a", TestBatches.of("1"), Acks.LEADER);
        var outcomes = queryLatest();
        fixture.nowNs += 999_000_000;
        fixture.tick();
        assertThat(outcomes).isEmpty();

        fixture.nowNs += 1_000_000;
        fixture.tick();

        assertThat(outcomes).extracting(LatestOffsetTest::offsetOf).containsExactly(0L);
    }

    @Test
    void waitingLookupCompletesWhenPartitionCloses() {
        fixture.produce("a", TestBatches.of("1"), Acks.LEADER);
        var outcomes = queryLatest();

        var _ = fixture.partition.close();
        fixture.runWorkers();

        assertThat(outcomes).containsExactly(new ListOffsetsOutcome.Closed());
    }

    @Test
    void latestOffsetDoesNotWaitWithDurabilityReplicated() {
        fixture.lead(1, Durability.REPLICATED);
        fixture.produce("a", TestBatches.of("1"), Acks.LEADER);

        assertThat(queryLatest()).extracting(LatestOffsetTest::offsetOf).containsExactly(1L);
    }

    private List<ListOffsetsOutcome> queryLatest() {
        var outcomes = new ArrayList<ListOffsetsOutcome>();
        fixture.partition.listOffsets(
                new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED),
                OptionalInt.empty(),
                outcomes::add);
        return outcomes;
    }

    private static long offsetOf(ListOffsetsOutcome outcome) {
        return ((ListOffsetsOutcome.Found) outcome).offset();
    }
}
