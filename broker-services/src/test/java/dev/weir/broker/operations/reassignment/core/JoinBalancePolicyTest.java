// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.reassignment.core.JoinBalancePolicy.Decision;
import dev.weir.metadata.record.BrokerMembership;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests when replicas are rebalanced onto nodes that have joined the cluster.
class JoinBalancePolicyTest {
    private final ClusterModel cluster =
            ClusterModel.ofNodes(5).topic("t", 1, "123").membership(4, BrokerMembership.JOINING);
    private final JoinBalancePolicy policy = new JoinBalancePolicy();

    private Decision decide(long nowMs) {
        return policy.decide(cluster.image(), false, nowMs);
    }

    @Test
    void nodesThatJoinTogetherGetOneBalance() {
        assertThat(decide(0)).isInstanceOf(Decision.Wait.class);
        cluster.membership(5, BrokerMembership.JOINING);
        assertThat(decide(4_000)).isInstanceOf(Decision.Wait.class);
        assertThat(decide(8_000)).isInstanceOf(Decision.Wait.class);
        assertThat(decide(9_000)).isEqualTo(new Decision.Balance(List.of(4, 5)));
    }

    @Test
    void waitsForUnderReplicatedPartitions() {
        decide(0);

        assertThat(policy.decide(cluster.image(), true, 60_000))
                .isEqualTo(new Decision.Wait("all partitions to be fully replicated"));
    }

    @Test
    void waitsForRunningButNotForBlockedReassignments() {
        decide(0);
        cluster.copying(cluster.id("t", 0), "125", 0, false);
        assertThat(decide(60_000)).isEqualTo(new Decision.Wait("other reassignments to finish"));

        cluster.down(5, 0);
        assertThat(decide(60_000)).isInstanceOf(Decision.Balance.class);
    }

    @Test
    void endsTheJoinAtOnceIfDisabled() {
        cluster.config("replica.balance.on.join.enable", false);

        assertThat(decide(0)).isEqualTo(new Decision.Skip(List.of(4)));
    }

    @Test
    void ignoresAJoiningNodeThatIsDown() {
        assertThat(JoinBalancePolicy.joiningNodes(cluster.down(4, 0).image().brokers())).isEmpty();
    }
}
