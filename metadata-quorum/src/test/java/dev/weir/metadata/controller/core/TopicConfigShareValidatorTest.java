// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Tests that one user cannot fill the nodes' heaps with topic configuration.
class TopicConfigShareValidatorTest {

    private static final ResourceOwner HEAVY = ResourceOwner.user("heavy");
    private static final String KEY = "leader.replication.throttled.replicas";
    private static final String LARGE_VALUE = "0:1,".repeat(1_000) + "0:1";

    private ClusterImage image = ControllerFixtures.live(1);

    /// One oversized value stands for the configuration of thousands of topics.
    @BeforeEach
    void fillTheShare() {
        assertThat(create(HEAVY, "heavy", Map.of())).isEmpty();
        var scope = new ConfigScope.Topic(topicId("heavy"));
        image = image.with(List.of(new ConfigSet(scope, KEY, "0".repeat(16_383_000))));
    }

    @Test
    void rejectsOnlyTheOwnerThatIsAtItsShare() {
        assertThat(create(HEAVY, "more", Map.of(KEY, LARGE_VALUE)))
                .hasValueSatisfying(
                        rejection ->
                                assertThat(rejection.message())
                                        .contains("topic configuration", "user \"heavy\""));
        assertThat(create(ResourceOwner.user("anna"), "anna", Map.of(KEY, LARGE_VALUE))).isEmpty();
        assertThat(create(ResourceOwner.SYSTEM, "orders", Map.of(KEY, LARGE_VALUE))).isEmpty();
    }

    @Test
    void ownerCanAlterItsTopicsAgainAfterItHasFreedMemory() {
        assertThat(create(HEAVY, "plain", Map.of())).isEmpty();
        assertThat(alter("plain", LARGE_VALUE)).isPresent();

        assertThat(alter("heavy", "*")).isEmpty();

        assertThat(alter("plain", LARGE_VALUE)).isEmpty();
    }

    private Optional<CommandRejection> create(
            ResourceOwner owner, String name, Map<String, String> configs) {
        return decide(
                new ControllerCommand.CreateTopic(
                        topicId(name),
                        name,
                        OptionalInt.of(1),
                        OptionalInt.of(1),
                        new TreeMap<>(configs),
                        false,
                        false,
                        List.of(),
                        owner));
    }

    private Optional<CommandRejection> alter(String topic, String value) {
        return decide(
                new ControllerCommand.AlterConfigs(
                        new ControllerCommand.ConfigTarget.OfTopic(topic),
                        new TreeMap<>(Map.of(KEY, Optional.of(value))),
                        false));
    }

    private static UUID topicId(String name) {
        return new UUID(1, name.hashCode());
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
