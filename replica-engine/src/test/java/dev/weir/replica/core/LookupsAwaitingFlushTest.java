// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.leading;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.status.LookupsAwaitingFlush;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.IntStream;

/// Tests offset lookups on a leader that is the only in-sync replica, and whose latest records need
/// only a flush to become committed. A lookup must wait for that flush, but for at most one second.
class LookupsAwaitingFlushTest {

    private static final List<Integer> BOTH = List.of(NODE, OTHER);

    private final ReplicaHarness leader = leading();
    private final LookupsAwaitingFlush<String> lookups = new LookupsAwaitingFlush<>();

    LookupsAwaitingFlushTest() {
        leader.produce("a", plain(2), Acks.LEADER);
        leader.produce("b", plain(3), Acks.LEADER);
        lookups.tryAdd("first", 2, 0);
        lookups.tryAdd("second", 5, 0);
    }

    private List<String> takeDue(long nowMs) {
        return lookups.takeDue(leader.replica.view(), nowMs);
    }

    @Test
    void resumesEachLookupWhenItsRecordsAreFlushed() {
        assertThat(takeDue(0)).isEmpty();

        leader.step(new ReplicaEvent.FlushDone(2));
        assertThat(takeDue(0)).containsExactly("first");
        leader.flush();
        assertThat(takeDue(0)).containsExactly("second");
        assertThat(LookupsAwaitingFlush.isFlushPending(leader.replica.view())).isFalse();
    }

    @Test
    void waitsAtMostOneSecond() {
        assertThat(takeDue(999)).isEmpty();
        assertThat(takeDue(1_000)).containsExactly("first", "second");
    }

    @Test
    void doesNotWaitForAnotherReplica() {
        leader.image(assignment(NODE, 1, 2, BOTH, BOTH), PartitionConfig.DEFAULT);

        assertThat(takeDue(0)).hasSize(2);
    }

    @Test
    void doesNotWaitIfAFlushCannotCommitTheRecords() {
        leader.image(assignment(NODE, 1, 2, BOTH, List.of(NODE)), config(Durability.FSYNC, 2));
        leader.flush();

        assertThat(takeDue(0)).hasSize(2);
    }

    @Test
    void doesNotWaitAfterLosingLeadership() {
        leader.image(assignment(OTHER, 2, 2, BOTH, List.of(OTHER)), PartitionConfig.DEFAULT);

        assertThat(takeDue(0)).hasSize(2);
    }

    @Test
    void doesNotWaitAfterClose() {
        leader.step(new ReplicaEvent.Close());

        assertThat(takeDue(0)).hasSize(2);
    }

    @Test
    void limitsWaitingLookups() {
        assertThat(IntStream.range(0, 2_000).filter(_ -> lookups.tryAdd("more", 5, 0)).count())
                .isEqualTo(1_024 - 2);
    }
}
