// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.MetadataChangeAuthor.Kind;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Tests that one user cannot use up a broker's limit on replicas.
class ReplicaShareValidatorTest {

    private static final ResourceOwner HEAVY = ResourceOwner.user("heavy");
    private static final ResourceOwner ANNA = ResourceOwner.user("anna");

    private ClusterImage image = ControllerFixtures.live(3);

    @Test
    void rejectsOnlyTheUserThatHasFilledOneBroker() {
        for (int i = 0; i < 4; i++) {
            assertThat(create(HEAVY, "heavy-" + i, 2_000, 1)).isEmpty();
        }

        assertThat(create(HEAVY, "more", 1, 1))
                .hasValueSatisfying(
                        rejection -> {
                            assertThat(rejection.code())
                                    .isEqualTo(CommandRejection.Code.LIMIT_EXCEEDED);
                            assertThat(rejection.message())
                                    .contains("node 1", "user \"heavy\"", "8000", "limit 10000");
                        });
        assertThat(enlarge(HEAVY, "heavy-0", 1)).isPresent();
        assertThat(create(HEAVY, "elsewhere", 1, 2)).isEmpty();
        assertThat(create(ANNA, "anna", 1_000, 1)).isEmpty();
        assertThat(enlarge(HEAVY, "anna", 1)).isPresent();
        assertThat(enlarge(ResourceOwner.SYSTEM, "heavy-0", 1)).isEmpty();
        assertThat(image.topics().topic("heavy-0").orElseThrow().owner()).isEqualTo(HEAVY);
    }

    @Test
    void superUsersAndClientsWithoutCredentialsMayReachTheLimit() {
        for (var owner : List.of(ResourceOwner.SYSTEM, ResourceOwner.address("10.0.0.1", "app"))) {
            image = ControllerFixtures.live(1);
            for (int i = 0; i < 5; i++) {
                assertThat(create(owner, "topic-" + i, 2_000, 1)).isEmpty();
            }
            assertThat(create(owner, "more", 1, 1)).isPresent();
        }
    }

    @Test
    void userCanCreateTopicsAfterASuperUserHasRestoredMoreThanOneShare() {
        for (int i = 0; i < 5; i++) {
            assertThat(create(ResourceOwner.SYSTEM, "restored-" + i, 1_800, 1)).isEmpty();
        }

        assertThat(create(ANNA, "anna", 100, 1)).isEmpty();
    }

    @Test
    void userCannotFillABrokerByEnlargingTheTopicsOfASuperUser() {
        assertThat(create(ResourceOwner.SYSTEM, "orders", 2_000, 1)).isEmpty();
        for (int i = 0; i < 3; i++) {
            assertThat(enlarge(HEAVY, "orders", 2_000)).isEmpty();
        }

        assertThat(enlarge(HEAVY, "orders", 1)).isPresent();
        assertThat(create(ANNA, "anna", 100, 1)).isEmpty();
    }

    @Test
    void operatorCannotReassignReplicasBeyondTheShareOfTheirOwner() {
        for (int i = 0; i < 4; i++) {
            assertThat(create(HEAVY, "heavy-" + i, 2_000, 1)).isEmpty();
        }
        assertThat(create(HEAVY, "more", 2, 2)).isEmpty();
        assertThat(create(ANNA, "anna", 1, 2)).isEmpty();

        assertThat(reassign(Kind.USER, "more", 0, List.of(1)).orElseThrow().message())
                .contains("node 1", "user \"heavy\"");
        assertThat(reassign(Kind.USER, "more", 0, List.of(2, 1))).isPresent();
        assertThat(reassign(Kind.USER, "more", 0, List.of(3))).isEmpty();
        assertThat(reassign(Kind.USER, "anna", 0, List.of(1))).isEmpty();
        assertThat(reassign(Kind.SUPER_USER, "more", 1, List.of(1))).isEmpty();
        assertThat(reassign(Kind.USER, "heavy-0", 0, List.of(1, 3))).isEmpty();
    }

    @Test
    void operatorCanMoveReplicasBeyondTheShareOffANodeThatIsBeingDecommissioned() {
        for (int i = 0; i < 4; i++) {
            assertThat(create(HEAVY, "heavy-" + i, 2_000, 1)).isEmpty();
        }
        assertThat(create(HEAVY, "leaving", 1, 2)).isEmpty();
        assertThat(create(HEAVY, "staying", 1, 3)).isEmpty();
        var start = ControllerCommand.MembershipChange.START_DECOMMISSION;
        assertThat(decide(new ControllerCommand.ChangeMembership(2, start, false))).isEmpty();

        assertThat(reassign(Kind.USER, "staying", 0, List.of(1))).isPresent();
        assertThat(reassign(Kind.USER, "leaving", 0, List.of(3, 1))).isPresent();
        assertThat(reassign(Kind.USER, "leaving", 0, List.of(1))).isEmpty();
    }

    private Optional<CommandRejection> reassign(
            Kind author, String topic, int partition, List<Integer> target) {
        var id =
                new TopicIdPartition(
                        image.topics().topic(topic).orElseThrow().topicId(), partition);
        return decide(
                new ControllerCommand.Attributed(
                        new ControllerCommand.AlterReassignments(
                                new TreeMap<>(Map.of(id, target)), false),
                        new MetadataChangeAuthor("ops", "", "grpc", author)));
    }

    private Optional<CommandRejection> create(
            ResourceOwner owner, String name, int partitions, int nodeId) {
        return decide(
                new ControllerCommand.CreateTopic(
                        new UUID(1, name.hashCode()),
                        name,
                        OptionalInt.empty(),
                        OptionalInt.empty(),
                        new TreeMap<>(),
                        false,
                        false,
                        Collections.nCopies(partitions, List.of(nodeId)),
                        owner));
    }

    /// Adds partitions on node 1.
    private Optional<CommandRejection> enlarge(ResourceOwner requester, String name, int added) {
        int count = image.topics().topic(name).orElseThrow().partitions().size();
        return decide(
                new ControllerCommand.AlterTopic(
                        new ControllerCommand.TopicRef.ByName(name),
                        OptionalInt.of(count + added),
                        new TreeMap<>(),
                        false,
                        Collections.nCopies(added, List.of(1)),
                        requester));
    }

    private Optional<CommandRejection> decide(ControllerCommand command) {
        var decision = CommandDispatcher.decide(command, allLive(image));
        if (decision instanceof ControllerDecision.Reject(var rejection)) {
            return Optional.of(rejection);
        }
        image = image.with(ControllerFixtures.accepted(decision).records());
        return Optional.empty();
    }
}
