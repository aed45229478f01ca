// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.produce.Acks;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/// Tests fetches of an offset beyond the leader's log end. Before it responds with "offset out of
/// range", the leader must confirm that it is still the leader, because a newer leader might have
/// that offset.
class FetchBeyondLogEndTest {

    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(3);
    private final List<FetchOutcome> outcomes = new ArrayList<>();

    @BeforeEach
    void elect() {
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
    }

    private void fetch(long offset, OptionalInt epoch) {
        var params = new FetchParams(offset, 1 << 20, epoch, true, IsolationLevel.READ_COMMITTED);
        cluster.node(1).partition.fetch(params, outcomes::add);
    }

    private void fetchAndExpectToWait() {
        fetch(1, OptionalInt.empty());
        cluster.settle();
        assertThat(outcomes).isEmpty();
    }

    @Test
    void confirmedLeaderReportsOutOfRange() {
        fetchAndExpectToWait();

        cluster.confirmations.remove().complete(true);

        assertThat(outcomes).containsExactly(new FetchOutcome.OffsetOutOfRange(1, 0, 0, 1));
    }

    @Test
    void unconfirmedLeaderRejectsTheFetchAlthoughItHasAllSessions() {
        fetchAndExpectToWait();

        cluster.confirmations.remove().complete(false);

        assertThat(outcomes).containsExactly(new FetchOutcome.Rejected(new NotLeaderHint(1, 1)));
    }

    @Test
    void namesTheSuccessorThatWasElectedMeanwhile() {
        fetchAndExpectToWait();
        cluster.elect(2, 1, 2, 3);
        cluster.settle();

        cluster.confirmations.remove().complete(true);

        assertThat(outcomes).containsExactly(new FetchOutcome.Rejected(new NotLeaderHint(2, 2)));
    }

    @Test
    void confirmsAgainInANewEpoch() {
        fetchAndExpectToWait();
        cluster.elect(1, 1, 2, 3);
        cluster.settle();

        cluster.confirmations.remove().complete(true);
        assertThat(outcomes).isEmpty();
        cluster.confirmations.remove().complete(true);

        assertThat(outcomes).containsExactly(new FetchOutcome.OffsetOutOfRange(1, 0, 0, 2));
    }

    @Test
    void servesAnOffsetThatWasWrittenMeanwhile() {
        fetchAndExpectToWait();
        cluster.leader().produce("a", TestBatches.of("one", "two"), Acks.ALL);
        cluster.settle();

        cluster.confirmations.remove().complete(true);
        cluster.settle();

        assertThat(outcomes)
                .singleElement()
                .isInstanceOfSatisfying(FetchOutcome.Data.class, data -> data.slice().release());
    }

    @Test
    void needsNoConfirmationBelowTheLogStartOrForANewerClientEpoch() {
        fetch(-1, OptionalInt.empty());
        fetch(1, OptionalInt.of(2));

        assertThat(cluster.confirmations).isEmpty();
        assertThat(outcomes)
                .containsExactly(
                        new FetchOutcome.OffsetOutOfRange(-1, 0, 0, 1),
                        new FetchOutcome.Rejected(new NotLeaderHint(1, 1)));
    }
}
