// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.controller.core.ControllerCommand.AlterTopic;
import dev.weir.metadata.controller.core.ControllerCommand.CreateTopic;
import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicLimits;
import dev.weir.metadata.record.BrokerUnfenced;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Tests that the controller limits the number of replicas, per node and in the whole cluster,
/// according to the nodes' heap sizes.
class ReplicaLimitValidatorTest {

    private static final ResourceOwner ANNA = ResourceOwner.user("anna");

    private ClusterImage image = ControllerFixtures.live(0);

    /// Covers https://github.com/redpanda-data/redpanda/issues/18029.
    @Test
    void rejectionNamesTheNodeItsLimitAndTheRemedy() {
        startNodes(100, 10, 100);

        assertThat(create("orders", 11, 3))
                .contains("node 2 would host 11 replicas", "memory for 10;", "WEIR_HEAP");
        assertThat(create("orders", 100_000, 3)).contains("300000", "only 210", "WEIR_HEAP");
        assertThat(create("orders", 10, 3)).isEmpty();
        assertThat(
                        decide(
                                new AlterTopic(
                                        new ControllerCommand.TopicRef.ByName("orders"),
                                        OptionalInt.of(11),
                                        new TreeMap<>(),
                                        false,
                                        List.of(),
                                        ResourceOwner.SYSTEM)))
                .contains("node 2");
    }

    @Test
    void nodeWithALargeHeapExceedsTheDefaultLimit() {
        startNodes(40_000);

        assertThat(create("orders", 10_001, 1)).isEmpty();
    }

    @Test
    void placementAvoidsFullNodesAndFullShares() {
        startNodes(10, 100, 100);

        assertThat(createAs(ANNA, "anna", 20, 2)).isEmpty();
        assertThat(replicasOn(1)).isEqualTo(8);
        assertThat(create("orders", 20, 2)).isEmpty();
        assertThat(replicasOn(1)).isEqualTo(10);
    }

    /// Covers https://github.com/redpanda-data/redpanda/issues/18389.
    @Test
    void nodeAboveALoweredLimitBlocksNeitherOtherNodesNorInternalTopics() {
        startNodes(100, 100);
        assertThat(create("orders", 40, 1)).isEmpty();
        assertThat(reassign(2, 2)).isEmpty();

        start(1, 15);

        assertThat(create("more", 5, 1)).isEmpty();
        assertThat(reassign(1, 1)).contains("node 1 would host 20");
        assertThat(reassign(0, 2)).isEmpty();
        assertThat(reassign(2)).as("a cancel").isEmpty();
        assertThat(
                        decide(
                                new CreateTopic(
                                        new UUID(9, 9),
                                        "__consumer_offsets",
                                        OptionalInt.of(24),
                                        OptionalInt.of(2),
                                        new TreeMap<>(),
                                        false,
                                        true)))
                .isEmpty();
    }

    @Test
    void onlyNodesWithTheSchemaRegistryLeaveMemoryForIt() {
        startNodes(60);
        createSchemasTopic();
        assertThat(create("orders", 50, 1)).contains("only 49 more");
        assertThat(create("orders", 49, 1)).isEmpty();

        start(2, 60);
        assertThat(create("more", 60, 1)).isEmpty();
        assertThat(new TopicLimits(image, 1).replicasOfCluster()).isEqualTo(720);
    }

    @Test
    void schemaRegistryIsCreatedOnAFullNode() {
        startNodes(60);
        assertThat(create("orders", 60, 1)).isEmpty();
        createSchemasTopic();

        assertThat(replicasOn(1)).isEqualTo(61);
    }

    @Test
    void schemaRegistryDoesNotMoveToANodeWithoutMemoryForIt() {
        startNodes(60);
        createSchemasTopic();
        assertThat(create("orders", 49, 1)).isEmpty();
        start(2, 60);
        assertThat(create("more", 55, 1)).isEmpty();
        var targets = Map.of(new TopicIdPartition(new UUID(9, 9), 0), List.of(2));

        assertThat(decide(new ControllerCommand.AlterReassignments(new TreeMap<>(targets), false)))
                .contains("node 2 would host 56 replicas", "memory for 50;");
    }

    private void createSchemasTopic() {
        var one = OptionalInt.of(1);
        var command =
                new CreateTopic(
                        new UUID(9, 9), "__weir_schemas", one, one, new TreeMap<>(), false, true);
        assertThat(decide(command)).isEmpty();
    }

    @Test
    void smallestNodeLimitsTheMetadataOfTheCluster() {
        startNodes(5, 1_000);

        assertThat(create("orders", 21, 1)).contains("63 replicas", "the metadata of 60;");
        assertThat(createAs(ANNA, "anna", 17, 1)).contains("in the cluster", "limit 60)");
        assertThat(createAs(ANNA, "anna", 16, 1)).isEmpty();
        assertThat(createAs(ANNA, "more", 1, 1)).contains("in the cluster");
        assertThat(create("orders", 4, 1)).isEmpty();
        assertThat(create("more", 1, 1)).contains("63 replicas");
    }

    @Test
    void nodesWithUnknownHeapsLimitTheCluster() {
        image = ControllerFixtures.live(5);

        assertThat(create("orders", 40_001, 1)).contains("the metadata of 120000;");
    }

    private void startNodes(int... limits) {
        for (int i = 0; i < limits.length; i++) {
            start(i + 1, limits[i]);
        }
    }

    private void start(int nodeId, int limit) {
        assertThat(decide(registration(nodeId, limit).replacing(current(nodeId), List.of())))
                .isEmpty();
        image =
                image.with(
                        List.of(
                                new BrokerUnfenced(
                                        nodeId, image.brokers().lastRegistrationNumber())));
    }

    private CommandResult.CurrentRegistration current(int nodeId) {
        var decision =
                RegisterBrokerDecider.currentRegistration(
                        nodeId, ControllerFixtures.allLive(image));
        return (CommandResult.CurrentRegistration) ControllerFixtures.accepted(decision).result();
    }

    private static RegisterBroker registration(int nodeId, int limit) {
        var node = ControllerFixtures.registration(nodeId, 1, Optional.empty());
        return new RegisterBroker(
                nodeId,
                new UUID(nodeId, limit),
                0,
                node.clientEndpoint(),
                node.internalEndpoint(),
                node.rack(),
                node.directories(),
                node.weirVersionMin(),
                node.weirVersionMax(),
                true,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                OptionalInt.of(limit));
    }

    private long replicasOn(int nodeId) {
        return image.topics().counts().replicas().of(nodeId);
    }

    private String create(String name, int partitions, int replicationFactor) {
        return createAs(ResourceOwner.SYSTEM, name, partitions, replicationFactor);
    }

    private String createAs(
            ResourceOwner owner, String name, int partitions, int replicationFactor) {
        return decide(
                new CreateTopic(
                        new UUID(1, name.hashCode()),
                        name,
                        OptionalInt.of(partitions),
                        OptionalInt.of(replicationFactor),
                        new TreeMap<>(),
                        false,
                        false,
                        List.of(),
                        owner));
    }

    private String reassign(int partition, Integer... target) {
        var id =
                new TopicIdPartition(
                        image.topics().topic("orders").orElseThrow().topicId(), partition);
        return decide(
                new ControllerCommand.AlterReassignments(
                        new TreeMap<>(Map.of(id, List.of(target))), false));
    }

    /// Applies a command. Returns the message of its rejection, or an empty string.
    private String decide(ControllerCommand command) {
        var decision = CommandDispatcher.decide(command, ControllerFixtures.allLive(image));
        if (decision instanceof ControllerDecision.Reject(var rejection)) {
            return rejection.message();
        }
        image = image.with(ControllerFixtures.accepted(decision).records());
        return "";
    }
}
