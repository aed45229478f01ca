// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.createTopic;
import static dev.weir.metadata.controller.core.ControllerFixtures.rejectionCode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.CommandResult.TopicCreatedOrAltered;
import dev.weir.metadata.controller.core.ControllerCommand.CreateTopic;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.DirectoryFailed;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Tests validation and replica placement when the controller creates a topic.
class CreateTopicDeciderTest {

    private static final UUID ID = new UUID(7, 7);

    @Test
    void createsATopicWithItsPartitionsAndConfiguration() {
        // Given
        var image = ControllerFixtures.live(3);
        var command =
                command("orders", OptionalInt.of(2), OptionalInt.of(3), Map.of("segment.ms", "5"));

        // When
        var decision = accepted(CreateTopicDecider.decide(command, allLive(image)));

        // Then
        var after = image.with(decision.records());
        var topic = after.topics().topic("orders").orElseThrow();
        assertThat(topic.topicId()).isEqualTo(ID);
        assertThat(topic.partitions()).hasSize(2);
        assertThat(topic.partitions())
                .allSatisfy(
                        partition -> {
                            assertThat(partition.isr()).isEqualTo(partition.replicas());
                            assertThat(partition.replicas()).containsExactlyInAnyOrder(1, 2, 3);
                            assertThat(partition.isLedBy(partition.replicas().getFirst())).isTrue();
                            assertThat(partition.leaderEpoch()).isZero();
                            assertThat(partition.directoryOf(2))
                                    .isEqualTo(ControllerFixtures.directory(2));
                        });
        assertThat(after.configs().explicitValue(new ConfigScope.Topic(ID), "segment.ms"))
                .contains("5");
        assertThat(decision.result())
                .isEqualTo(new TopicCreatedOrAltered(ID, "orders", 0, topic.partitions()));
    }

    @Test
    void defaultReplicationFactorFollowsBrokerCount() {
        var command = command("orders", OptionalInt.empty(), OptionalInt.empty(), Map.of());

        assertThat(replicasOf(command, ControllerFixtures.live(1))).hasSize(1);
        assertThat(replicasOf(command, ControllerFixtures.live(2))).hasSize(2);
        assertThat(replicasOf(command, ControllerFixtures.live(5))).hasSize(3);
    }

    @Test
    void failedDiskDoesNotLowerTheDefaultReplicationFactor() {
        var command = command("orders", OptionalInt.empty(), OptionalInt.empty(), Map.of());
        var failed =
                ControllerFixtures.live(3)
                        .with(List.of(new DirectoryFailed(1, ControllerFixtures.directory(1))));

        assertThat(rejectionCode(CreateTopicDecider.decide(command, allLive(failed))))
                .isEqualTo(Code.INVALID_REPLICATION_FACTOR);
        assertThat(replicasOf(createTopic("orders", 1, 2), failed)).containsOnly(2, 3);
    }

    @Test
    void rejectsInvalidNames() {
        var context = allLive(ControllerFixtures.live(1));

        assertThat(rejectionCode(CreateTopicDecider.decide(createTopic("../x", 1, 1), context)))
                .isEqualTo(Code.INVALID_TOPIC_NAME);
        assertThat(
                        rejectionCode(
                                CreateTopicDecider.decide(
                                        createTopic("a".repeat(300), 1, 1), context)))
                .isEqualTo(Code.INVALID_TOPIC_NAME);
        assertThat(
                        rejectionCode(
                                CreateTopicDecider.decide(
                                        createTopic("__consumer_offsets", 1, 1), context)))
                .isEqualTo(Code.INVALID_TOPIC_NAME);
        var internal =
                new CreateTopic(
                        ID,
                        "__consumer_offsets",
                        OptionalInt.of(1),
                        OptionalInt.of(1),
                        new TreeMap<>(),
                        false,
                        true);
        assertThat(accepted(CreateTopicDecider.decide(internal, context)).records()).isNotEmpty();
    }

    @Test
    void allowsNameWithTwoLeadingUnderscores() {
        var command = createTopic("__debezium-heartbeat.orders", 1, 1);

        assertThat(
                        accepted(
                                        CreateTopicDecider.decide(
                                                command, allLive(ControllerFixtures.live(1))))
                                .records())
                .isNotEmpty();
    }

    @Test
    void rejectsExistingTopicUnlessRequestIsRetry() {
        // Given
        var image = ControllerFixtures.live(1);
        var first = createTopic("orders", 2, 1);
        var after =
                image.with(accepted(CreateTopicDecider.decide(first, allLive(image))).records());
        var other = command("orders", OptionalInt.of(1), OptionalInt.of(1), Map.of());

        // When
        var again = accepted(CreateTopicDecider.decide(first, allLive(after)));

        // Then
        assertThat(again.records()).isEmpty();
        assertThat(((TopicCreatedOrAltered) again.result()).partitions()).hasSize(2);
        assertThat(rejectionCode(CreateTopicDecider.decide(other, allLive(after))))
                .isEqualTo(Code.TOPIC_EXISTS);
    }

    @Test
    void rejectsInvalidPartitionCounts() {
        var context = allLive(ControllerFixtures.live(1));

        assertThat(rejectionCode(CreateTopicDecider.decide(createTopic("a", 0, 1), context)))
                .isEqualTo(Code.INVALID_PARTITIONS);
        assertThat(rejectionCode(CreateTopicDecider.decide(createTopic("a", -5, 1), context)))
                .isEqualTo(Code.INVALID_PARTITIONS);
        assertThat(rejectionCode(CreateTopicDecider.decide(createTopic("a", 100_001, 1), context)))
                .isEqualTo(Code.LIMIT_EXCEEDED);
        assertThat(
                        rejectionCode(
                                CreateTopicDecider.decide(
                                        createTopic("a", Integer.MAX_VALUE, 1), context)))
                .isEqualTo(Code.LIMIT_EXCEEDED);
    }

    @Test
    void rejectsExceedingReplicasPerBrokerLimit() {
        // Given
        var image = ControllerFixtures.live(1);
        for (var i = 0; i < 5; i++) {
            var create = createTopic("t" + i, 2_000, 1);
            image =
                    image.with(
                            accepted(CreateTopicDecider.decide(create, allLive(image))).records());
        }

        // When, Then
        assertThat(
                        rejectionCode(
                                CreateTopicDecider.decide(
                                        createTopic("one", 1, 1), allLive(image))))
                .isEqualTo(Code.LIMIT_EXCEEDED);
    }

    @Test
    void inactiveBrokersGetReplicasOutsideIsr() {
        // Given: four brokers, of which one is fenced and one is shutting down.
        var image =
                ControllerFixtures.live(4)
                        .with(List.of(new BrokerFenced(4, 4), new BrokerShutdownStarted(3, 3)));
        var byDefault = command("a", OptionalInt.empty(), OptionalInt.empty(), Map.of());

        // When
        var decision = accepted(CreateTopicDecider.decide(byDefault, allLive(image)));

        // Then
        var state = ((TopicCreatedOrAltered) decision.result()).partitions().getFirst();
        assertThat(state.replicas()).containsExactly(1, 2, 3);
        assertThat(state.isr()).containsExactly(1, 2);
        assertThat(state.leader()).hasValue(1);
        assertThat(replicasOf(createTopic("a", 1, 2), image)).containsExactly(1, 2);
        assertThat(replicasOf(createTopic("a", 1, 4), image)).containsExactly(1, 2, 3, 4);
    }

    @Test
    void rejectsUnsatisfiableReplicationFactor() {
        var context = allLive(ControllerFixtures.live(2));
        var fenced = ControllerFixtures.live(1).with(List.of(new BrokerFenced(1, 1)));

        assertThat(rejectionCode(CreateTopicDecider.decide(createTopic("a", 1, 3), context)))
                .isEqualTo(Code.INVALID_REPLICATION_FACTOR);
        assertThat(rejectionCode(CreateTopicDecider.decide(createTopic("a", 1, 0), context)))
                .isEqualTo(Code.INVALID_REPLICATION_FACTOR);
        assertThat(
                        rejectionCode(
                                CreateTopicDecider.decide(createTopic("a", 1, 1), allLive(fenced))))
                .isEqualTo(Code.INVALID_REPLICATION_FACTOR);
        var byDefault = command("a", OptionalInt.empty(), OptionalInt.empty(), Map.of());
        assertThat(rejectionCode(CreateTopicDecider.decide(byDefault, allLive(ClusterImage.EMPTY))))
                .isEqualTo(Code.INVALID_REPLICATION_FACTOR);
    }

    @Test
    void skipsBrokerWithoutUsableDirectory() {
        var failed =
                ControllerFixtures.live(2)
                        .with(List.of(new DirectoryFailed(1, ControllerFixtures.directory(1))));

        assertThat(replicasOf(createTopic("orders", 1, 1), failed)).containsExactly(2);
        assertThat(
                        rejectionCode(
                                CreateTopicDecider.decide(
                                        createTopic("orders", 1, 2), allLive(failed))))
                .isEqualTo(Code.INVALID_REPLICATION_FACTOR);
    }

    @Test
    void rejectsInvalidConfiguration() {
        var context = allLive(ControllerFixtures.live(1));
        var unknown = command("a", OptionalInt.of(1), OptionalInt.of(1), Map.of("nope", "1"));
        var bad = command("a", OptionalInt.of(1), OptionalInt.of(1), Map.of("segment.ms", "x"));

        assertThat(rejectionCode(CreateTopicDecider.decide(unknown, context)))
                .isEqualTo(Code.INVALID_CONFIG);
        assertThat(rejectionCode(CreateTopicDecider.decide(bad, context)))
                .isEqualTo(Code.INVALID_CONFIG);
    }

    @Test
    void validateOnlyReturnsPlacementWithoutRecords() {
        // Given
        var validate =
                new CreateTopic(
                        ID,
                        "orders",
                        OptionalInt.of(3),
                        OptionalInt.of(1),
                        new TreeMap<>(),
                        true,
                        false);

        // When
        var decision =
                accepted(CreateTopicDecider.decide(validate, allLive(ControllerFixtures.live(1))));

        // Then
        assertThat(decision.records()).isEmpty();
        assertThat(((TopicCreatedOrAltered) decision.result()).partitions()).hasSize(3);
    }

    private static CreateTopic command(
            String name, OptionalInt partitions, OptionalInt rf, Map<String, String> configs) {
        return new CreateTopic(ID, name, partitions, rf, new TreeMap<>(configs), false, false);
    }

    private static List<Integer> replicasOf(CreateTopic command, ClusterImage image) {
        var result =
                (TopicCreatedOrAltered)
                        accepted(CreateTopicDecider.decide(command, allLive(image))).result();
        return result.partitions().getFirst().replicas();
    }
}
