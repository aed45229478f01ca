// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.rejectionCode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Tests creating topics and partitions with replicas that the client has chosen.
class ExplicitAssignmentTest {
    private static final UUID ID = new UUID(7, 7);

    private ClusterImage image = ControllerFixtures.live(4);

    private ControllerDecision create(List<List<Integer>> assignment) {
        return create(OptionalInt.empty(), OptionalInt.empty(), assignment);
    }

    private ControllerDecision create(
            OptionalInt partitions, OptionalInt replicationFactor, List<List<Integer>> assignment) {
        return CreateTopicDecider.decide(
                new ControllerCommand.CreateTopic(
                        ID,
                        "orders",
                        partitions,
                        replicationFactor,
                        new TreeMap<>(),
                        false,
                        false,
                        assignment),
                allLive(image));
    }

    private ControllerDecision grow(int total, List<List<Integer>> assignment) {
        return AlterTopicDecider.decide(
                new ControllerCommand.AlterTopic(
                        new ControllerCommand.TopicRef.ById(ID),
                        OptionalInt.of(total),
                        new TreeMap<>(),
                        false,
                        assignment),
                allLive(image));
    }

    private List<PartitionState> apply(ControllerDecision decision) {
        image = image.with(accepted(decision).records());
        return image.topics().topic(ID).orElseThrow().partitions();
    }

    private void fence(int nodeId) {
        long number =
                image.brokers().broker(nodeId).orElseThrow().registration().registrationNumber();
        image = image.with(List.of(new BrokerFenced(nodeId, number)));
    }

    private static void assertInvalid(ControllerDecision decision, String cause) {
        assertThat(rejectionCode(decision))
                .isEqualTo(CommandRejection.Code.INVALID_REPLICA_ASSIGNMENT);
        assertThat(((ControllerDecision.Reject) decision).rejection().message()).contains(cause);
    }

    @Test
    void createsAndAddsPartitionsOnTheGivenNodesInTheGivenOrder() {
        apply(create(List.of(List.of(4, 1), List.of(3, 2))));

        var partitions = apply(grow(3, List.of(List.of(2, 4))));

        assertThat(partitions)
                .extracting(PartitionState::replicas)
                .containsExactly(List.of(4, 1), List.of(3, 2), List.of(2, 4));
        assertThat(partitions)
                .allMatch(
                        state ->
                                state.isLedBy(state.replicas().getFirst())
                                        && state.isr().equals(state.replicas()));
    }

    @Test
    void fencedNodeStartsOutsideTheIsrAndDoesNotLead() {
        fence(4);

        var state = apply(create(List.of(List.of(4, 2, 1)))).getFirst();

        assertThat(state.replicas()).containsExactly(4, 2, 1);
        assertThat(state.isr()).containsExactly(2, 1);
        assertThat(state.leader()).hasValue(2);
    }

    @Test
    void rejectsInvalidListsOfReplicas() {
        fence(4);

        assertInvalid(create(List.of(List.of())), "empty");
        assertInvalid(create(List.of(List.of(1, 1))), "node 1 is listed twice");
        assertInvalid(create(List.of(List.of(1), List.of(-9))), "partition 1: there is no node -9");
        assertInvalid(create(List.of(List.of(1, 2), List.of(3))), "the replication factor is 2");
        assertInvalid(create(List.of(List.of(4))), "none of the nodes [4] is live");
    }

    @Test
    void rejectsCountsThatContradictTheAssignment() {
        assertInvalid(
                create(OptionalInt.of(2), OptionalInt.empty(), List.of(List.of(1))),
                "but 2 would be created");
        assertInvalid(
                create(OptionalInt.empty(), OptionalInt.of(2), List.of(List.of(1))),
                "the replication factor is 2");

        apply(create(List.of(List.of(1, 2))));

        assertInvalid(grow(1, List.of(List.of(1, 2))), "but 0 would be created");
        assertInvalid(grow(2, List.of(List.of(1))), "partition 1: 1 node(s) are listed");
    }

    /// The replication factor is wrong during a reassignment:
    /// <https://github.com/yahoo/CMAK/issues/75>
    @Test
    void addedPartitionsIgnoreTheExtraReplicasOfARunningReassignment() {
        apply(create(List.of(List.of(1, 2))));
        var targets = new TreeMap<>(Map.of(new TopicIdPartition(ID, 0), List.of(3, 4)));
        apply(
                AlterReassignmentsDecider.decide(
                        new ControllerCommand.AlterReassignments(targets, false),
                        false,
                        allLive(image)));

        assertThat(apply(grow(2, List.of(List.of(1, 3)))).getLast().replicationFactor())
                .isEqualTo(2);
    }

    @Test
    void rejectsMorePartitionsThanOneBatchHolds() {
        int limit = allLive(image).settings().maxPartitionsPerBatch();

        assertThat(rejectionCode(create(Collections.nCopies(limit + 1, List.of(1)))))
                .isEqualTo(CommandRejection.Code.LIMIT_EXCEEDED);
    }
}
