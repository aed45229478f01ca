// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests which node replaces a voter of the metadata quorum that is being decommissioned, and that
/// the quorum shrinks if there is no replacement.
class VoterSuccessionTest {
    private static final List<Integer> VOTERS = List.of(1, 2, 3);

    private final ClusterModel cluster = ClusterModel.ofRacks("a", "b", "c", "b", "a").leaving(1);

    private List<Integer> target() {
        return VoterSuccession.targetVoters(cluster.image().brokers(), VOTERS);
    }

    @Test
    void prefersANodeInARackWithoutAVoter() {
        assertThat(target()).containsExactly(2, 3, 5);
        assertThat(VoterSuccession.warnings(VOTERS, target())).isEmpty();
    }

    @Test
    void replacesAllLeavingVotersTogether() {
        cluster.leaving(2);

        assertThat(target()).containsExactly(3, 4, 5);
    }

    @Test
    void prefersALiveNodeToABetterRack() {
        cluster.down(5, 0);

        assertThat(target()).containsExactly(2, 3, 4);
        assertThat(VoterSuccession.findObstacle(cluster.image().brokers(), VOTERS, target()))
                .isEmpty();
    }

    @Test
    void waitsForTheOnlySpareNodeIfItIsDown() {
        cluster.down(4, 0).leaving(5);

        assertThat(target()).containsExactly(2, 3, 4);
        assertThat(
                        VoterSuccession.findObstacle(cluster.image().brokers(), VOTERS, target())
                                .orElseThrow())
                .contains("node 4, which is down", "weir cluster voters");
    }

    @Test
    void shrinksTheQuorumIfNoOtherNodeCanVote() {
        cluster.leaving(4).leaving(5);

        assertThat(target()).containsExactly(2, 3);
        assertThat(VoterSuccession.warnings(VOTERS, target()))
                .singleElement()
                .asString()
                .contains("from 3 to 2 voters");
    }
}
