// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.alone;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.leading;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests how a leader serves, delays or rejects a fetch, depending on its offset and the high
/// watermark.
class LeaderFetchTest {

    private final ReplicaHarness replica = leading();

    private FetchDecision checkFetch(long offset) {
        return replica.replica
                .view()
                .checkFetch(offset, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED);
    }

    @Test
    void servesNothingAtOrAboveHighWatermark() {
        replica.produce("a", plain(3), Acks.ALL);
        assertThat(checkFetch(0)).isEqualTo(new FetchDecision.Wait());

        replica.flush();
        replica.produce("b", plain(2), Acks.ALL);

        assertThat(checkFetch(0)).isEqualTo(new FetchDecision.Read(3));
        assertThat(checkFetch(3)).isEqualTo(new FetchDecision.Wait());
        assertThat(checkFetch(5)).isEqualTo(new FetchDecision.Wait());
    }

    @Test
    void outOfRangeOnlyBelowStartOrBeyondEnd() {
        replica.produce("a", plain(3), Acks.ALL);

        assertThat(checkFetch(4)).isEqualTo(new FetchDecision.OutOfRange());
        assertThat(checkFetch(-1)).isEqualTo(new FetchDecision.OutOfRange());
        assertThat(checkFetch(Long.MAX_VALUE)).isEqualTo(new FetchDecision.OutOfRange());
        assertThat(
                        replica.replica
                                .view()
                                .checkFetch(
                                        1, OptionalInt.empty(), 2, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.OutOfRange());
    }

    @Test
    void staleLeaderReturnsNotLeaderInsteadOfOutOfRange() {
        var view = replica.replica.view();

        assertThat(view.checkFetch(99, OptionalInt.of(2), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Rejected(new NotLeaderHint(NODE, 1)));
        assertThat(view.checkFetch(0, OptionalInt.of(1), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Wait());
    }

    @Test
    void completesOnlyFetchesWhoseOffsetIsCommitted() {
        replica.produce("a", plain(3), Acks.ALL);
        replica.produce("b", plain(2), Acks.ALL);
        replica.park("low", 2);
        replica.park("high", 3);

        replica.step(new ReplicaEvent.FlushDone(3));

        assertThat(replica.completedFetches).containsOnlyKeys("low");
        assertThat(replica.completedFetches).containsEntry("low", new FetchDecision.Read(3));
        replica.flush();
        assertThat(replica.completedFetches).containsEntry("high", new FetchDecision.Read(5));
    }

    @Test
    void doesNotParkFetchOfCommittedOffset() {
        replica.produce("a", plain(3), Acks.ALL);
        replica.flush();

        replica.park("late", 0);

        assertThat(replica.completedFetches).containsEntry("late", new FetchDecision.Read(3));
    }

    @Test
    void doesNotCompleteCancelledFetch() {
        replica.park("gone", 0);
        replica.park("here", 0);

        replica.step(new ReplicaEvent.UnparkFetch(new ReplicaHarness.Ticket("gone")));
        replica.produce("a", plain(1), Acks.ALL);
        replica.flush();

        assertThat(replica.completedFetches).containsOnlyKeys("here");
    }

    @Test
    void limitsParkedFetches() {
        var small =
                new ReplicaHarness(
                        new RecoveredLogState(0, 0, 0, -1, 0), new ReplicaLimits(10, 5, 1, 10_000));
        small.image(alone(1), PartitionConfig.DEFAULT);

        small.park("one", 0);
        small.park("two", 0);

        assertThat(small.completedFetches).containsOnlyKeys("two");
        assertThat(small.completedFetches).containsEntry("two", new FetchDecision.Overloaded());
    }

    @Test
    void latestOffsetIsUnknownUntilHighWatermarkReachesEpochStart() {
        var fresh = new ReplicaHarness(new RecoveredLogState(0, 9, 9, 3, 4), ReplicaLimits.DEFAULT);
        fresh.image(
                assignment(NODE, 4, 1, List.of(NODE, OTHER), List.of(NODE, OTHER)),
                PartitionConfig.DEFAULT);
        assertThat(fresh.replica.view().isHighWatermarkCurrent()).isFalse();
        assertThat(
                        fresh.replica
                                .view()
                                .checkFetch(
                                        0, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Read(4));

        fresh.image(
                assignment(NODE, 4, 2, List.of(NODE, OTHER), List.of(NODE)),
                PartitionConfig.DEFAULT);

        assertThat(fresh.replica.view().isHighWatermarkCurrent()).isTrue();
    }
}
