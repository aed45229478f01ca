// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.formation.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.formation.core.FormationRules.Decision;
import dev.weir.broker.cluster.formation.core.FormationState.Formed;
import dev.weir.broker.cluster.formation.core.FormationState.Unformed;
import dev.weir.common.Endpoint;
import dev.weir.metadata.record.QuorumVoter;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.UUID;

class FormationRulesTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID OTHER_CLUSTER = new UUID(2, 2);
    private static final List<Integer> IDS = List.of(1, 2, 3);
    private static final Formed FORMED = new Formed(CLUSTER, List.of(voter(1), voter(2), voter(3)));
    private static final Formed FORMED_BY_HAND = new Formed(CLUSTER, List.of());

    @Test
    void onlyTheLowestNodeFormsTheCluster() {
        assertThat(decide(1, empty(3), empty(2))).isEqualTo(new Decision.Form(FORMED));
        assertThat(decide(2, empty(1), empty(3))).isInstanceOf(Decision.Wait.class);
    }

    @Test
    void waitsForEveryConfiguredNodeEvenIfItIsNotAnInitialVoter() {
        assertThat(decide(1, empty(2), null))
                .isEqualTo(new Decision.Wait("peer:2 does not respond"));
        assertThat(decide(1, empty(2), empty(3), null)).isInstanceOf(Decision.Wait.class);
        assertThat(decide(1, empty(2), empty(3), empty(4))).isEqualTo(new Decision.Form(FORMED));
    }

    @Test
    void joinsIfAnyNodeKnowsTheCluster() {
        assertThat(decide(1, empty(2), empty(3), FORMED_BY_HAND))
                .isEqualTo(new Decision.Join(FORMED_BY_HAND));
        assertThat(decide(3, null, FORMED)).isEqualTo(new Decision.Join(FORMED));
        assertThat(decide(3, FORMED_BY_HAND, FORMED)).isEqualTo(new Decision.Join(FORMED));
    }

    @Test
    void waitsWhileTheConfigurationsDisagree() {
        var shortList = new Unformed(CLUSTER, voter(3), List.of(2, 3));
        var copiedId =
                new Unformed(
                        CLUSTER, new QuorumVoter(2, new UUID(9, 9), new Endpoint("copy", 1)), IDS);

        assertThat(decide(1, empty(2), shortList)).asString().contains("different node ids");
        assertThat(decide(1, empty(2), copiedId)).asString().contains("[1, 2, 2]");
    }

    @Test
    void failsOnlyIfAMajorityHasAnotherClusterId() {
        var foreign = new Formed(OTHER_CLUSTER, List.of());

        assertThat(decide(1, empty(2), foreign)).isInstanceOf(Decision.Wait.class);
        assertThat(decide(1, foreign, foreign)).isInstanceOf(Decision.WrongCluster.class);
    }

    @Test
    void nodesWithoutAnIdTakeThatOfTheLowestOnceAllRespond() {
        var first = new Unformed(OTHER_CLUSTER, voter(1), IDS);
        var second = new Unformed(OTHER_CLUSTER, voter(2), IDS);
        var third = new Unformed(OTHER_CLUSTER, voter(3), IDS);

        assertThat(decide(false, 2, first, null))
                .isEqualTo(new Decision.Wait("peer:2 does not respond"));
        assertThat(decide(false, 2, first, empty(3)))
                .isEqualTo(new Decision.AdoptId(OTHER_CLUSTER));
        assertThat(decide(false, 1, second, third)).isInstanceOf(Decision.Wait.class);
        assertThat(decide(false, 1, empty(2), empty(3))).isEqualTo(new Decision.Form(FORMED));
    }

    @Test
    void nodeWithoutAnIdTakesThatOfAClusterUnlessOneResponseMayBeForeign() {
        var existing = new Formed(OTHER_CLUSTER, List.of());
        var adopt = new Decision.AdoptId(OTHER_CLUSTER);

        assertThat(decide(false, 1, existing, existing, null)).isEqualTo(adopt);
        assertThat(decide(false, 1, empty(2), existing)).isEqualTo(adopt);
        assertThat(decide(false, 1, null, existing)).isInstanceOf(Decision.Wait.class);
        assertThat(decide(false, 1, new Formed(new UUID(3, 3), List.of()), existing))
                .isInstanceOf(Decision.Wait.class);
    }

    private static Decision decide(int nodeId, FormationState... peers) {
        return decide(true, nodeId, peers);
    }

    /// @param peers the state of each peer, or null if it does not respond
    private static Decision decide(boolean isIdConfigured, int nodeId, FormationState... peers) {
        var addresses = new ArrayList<Endpoint>();
        var responses = new LinkedHashMap<Endpoint, FormationState>();
        for (var state : peers) {
            addresses.add(new Endpoint("peer", addresses.size() + 1));
            if (state != null) {
                responses.put(addresses.getLast(), state);
            }
        }
        return FormationRules.decide(empty(nodeId), addresses, responses, isIdConfigured);
    }

    private static Unformed empty(int nodeId) {
        return new Unformed(CLUSTER, voter(nodeId), IDS);
    }

    private static QuorumVoter voter(int nodeId) {
        return new QuorumVoter(nodeId, new UUID(0, nodeId), new Endpoint("weir-" + nodeId, 9401));
    }
}
