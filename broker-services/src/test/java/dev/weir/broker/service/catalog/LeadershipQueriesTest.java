// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import static dev.weir.broker.service.catalog.LeadershipQueries.CONTROLLER;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.catalog.LeadershipQueries.Verdict;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalLong;

/// Tests how a node asks the controller and other nodes to confirm that a partition leader has not
/// been replaced. Covers which combinations of responses are sufficient, and that concurrent
/// requests share one query to each node.
class LeadershipQueriesTest {

    private static final List<Integer> REPLICAS = List.of(1, 4);
    private static final List<Integer> VOTERS = List.of(1, 2, 3);

    private final LeadershipQueries queries = new LeadershipQueries();

    private List<Integer> start(long receivedNs, long nowNs) {
        return queries.start(receivedNs, REPLICAS, VOTERS, nowNs);
    }

    private Verdict verdict(long receivedNs) {
        return queries.verdict(receivedNs, REPLICAS, VOTERS);
    }

    private void succeed(long term, int... targets) {
        for (int target : targets) {
            queries.onResult(target, OptionalLong.of(term));
        }
    }

    private void fail(int... targets) {
        for (int target : targets) {
            queries.onResult(target, OptionalLong.empty());
        }
    }

    @Test
    void requestWithoutPartitionNeedsControllerAndMajority() {
        queries.start(10, List.of(), VOTERS, 11);

        succeed(7, CONTROLLER, 1);
        assertThat(queries.verdict(10, List.of(), VOTERS)).isEqualTo(Verdict.PENDING);
        succeed(7, 2);
        assertThat(queries.verdict(10, List.of(), VOTERS)).isEqualTo(Verdict.CURRENT);
        assertThat(queries.verdict(12, List.of(), VOTERS)).isEqualTo(Verdict.PENDING);
    }

    @Test
    void allReplicasSufficeWithoutAController() {
        assertThat(start(10, 11)).containsExactlyInAnyOrder(1, 2, 3, 4, CONTROLLER);

        succeed(7, 1);
        assertThat(verdict(10)).isEqualTo(Verdict.PENDING);
        succeed(7, 4);
        assertThat(verdict(10)).isEqualTo(Verdict.CURRENT);
    }

    @Test
    void controllerAndMajoritySufficeWithoutAReplica() {
        start(10, 11);

        succeed(7, 1, CONTROLLER);
        assertThat(verdict(10)).isEqualTo(Verdict.PENDING);
        succeed(7, 2);
        assertThat(verdict(10)).isEqualTo(Verdict.CURRENT);
    }

    /// The paused node was the controller too, and still responds as one.
    @Test
    void formerControllerConfirmsNothing() {
        start(10, 11);

        succeed(7, 1, CONTROLLER);
        succeed(8, 2, 3);
        fail(4);

        assertThat(verdict(10)).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void failedQueriesAreNoMajorityAndAreRepeatedOnlyForLaterRequests() {
        start(10, 11);

        succeed(7, 1);
        fail(2, 3, 4, CONTROLLER);

        assertThat(verdict(10)).isEqualTo(Verdict.UNKNOWN);
        assertThat(verdict(12)).isEqualTo(Verdict.PENDING);
    }

    /// The responses may have waited in a socket while the node was paused.
    @Test
    void queryThatStartedBeforeTheRequestDoesNotCount() {
        start(10, 11);
        assertThat(start(12, 13)).isEmpty();

        succeed(7, 1, 2, 3, 4, CONTROLLER);

        assertThat(verdict(11)).isEqualTo(Verdict.PENDING);
        assertThat(verdict(12)).isEqualTo(Verdict.PENDING);
    }

    @Test
    void requestsShareOneQueryPerTarget() {
        start(10, 11);
        for (long nowNs = 12; nowNs < 1_000; nowNs++) {
            assertThat(start(nowNs, nowNs)).isEmpty();
        }

        succeed(7, 1, 4);
        assertThat(start(12, 1_000)).containsExactlyInAnyOrder(1, 4);
        succeed(7, 1, 4);

        assertThat(verdict(12)).isEqualTo(Verdict.CURRENT);
        assertThat(verdict(999)).isEqualTo(Verdict.CURRENT);
    }
}
