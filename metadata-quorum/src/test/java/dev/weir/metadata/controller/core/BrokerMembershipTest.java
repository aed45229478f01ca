// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.TOPIC;
import static dev.weir.metadata.controller.core.ControllerFixtures.createTopic;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.register;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.MembershipChange;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Tests how brokers join and leave a cluster, on a running controller.
class BrokerMembershipTest {

    private static final String OFFSETS = "__consumer_offsets";

    @Test
    void onlyANodeThatIsAddedToAClusterWithPartitionsIsJoining() {
        var log = ControllerHarness.withBrokers(2);
        run(log, createTopic("orders", 2, 2));

        start(log, 3, directory(3));

        assertThat(log.image.brokers().memberships()).containsOnlyKeys(3);
        assertThat(log.image.brokers().membership(3)).isEqualTo(BrokerMembership.JOINING);
        change(log, 3, MembershipChange.FINISH_JOIN);
        assertThat(log.image.brokers().memberships()).isEmpty();
    }

    @Test
    void decommissionIsRejectedIfTooFewNodesWouldRemain() {
        var log = ControllerHarness.withBrokers(4);
        run(log, createTopic("orders", 4, 3));
        assertThat(change(log, 4, MembershipChange.START_DECOMMISSION)).isEmpty();

        assertThat(change(log, 3, MembershipChange.START_DECOMMISSION))
                .contains(
                        new CommandRejection(
                                Code.INVALID_REPLICATION_FACTOR,
                                "cannot decommission node 3: the 3 replicas of topic 'orders' need"
                                        + " 3 nodes, but 2 would remain; add a node first, or run"
                                        + " 'weir topic alter orders --replication-factor 2'"));
    }

    @Test
    void onlyAConfirmedShrinkMayLeaveTooFewNodesAndOnlyForInternalTopics() {
        var log = ControllerHarness.withBrokers(3);
        run(
                log,
                new ControllerCommand.CreateTopic(
                        new UUID(7, 7),
                        OFFSETS,
                        OptionalInt.of(1),
                        OptionalInt.of(3),
                        new TreeMap<>(),
                        false,
                        true));
        run(log, createTopic("orders", 1, 2));

        assertThat(change(log, 3, MembershipChange.START_DECOMMISSION).orElseThrow().message())
                .endsWith("'weir cluster decommission 3 --shrink-internal-topics'");
        assertThat(change(log, 3, MembershipChange.START_SHRINK)).isEmpty();
        assertThat(change(log, 2, MembershipChange.START_SHRINK).orElseThrow().message())
                .endsWith("'weir topic alter orders --replication-factor 1'");
    }

    @Test
    void auditTopicShrinksWithTheClusterAndGrowsAgain() {
        var audit = TopicNameValidator.AUDIT_TOPIC;
        var log = ControllerHarness.withBrokers(3);
        run(
                log,
                new ControllerCommand.CreateTopic(
                        new UUID(7, 7),
                        audit,
                        OptionalInt.of(1),
                        OptionalInt.of(3),
                        new TreeMap<>(),
                        false,
                        true));

        assertThat(change(log, 3, MembershipChange.START_DECOMMISSION)).isEmpty();
        assertThat(partitions(log, audit).getFirst().finalReplicas()).containsOnly(1, 2);
        assertThat(change(log, 2, MembershipChange.START_DECOMMISSION)).isEmpty();
        assertThat(partitions(log, audit).getFirst().finalReplicas()).containsOnly(1);

        change(log, 2, MembershipChange.CANCEL_DECOMMISSION);
        change(log, 3, MembershipChange.CANCEL_DECOMMISSION);
        assertThat(partitions(log, audit).getFirst().finalReplicas()).containsOnly(1, 2, 3);
    }

    @Test
    void decommissioningNodeGivesUpLeadershipsAndReceivesNoReplicas() {
        var log = ControllerHarness.withBrokers(4);
        run(log, createTopic("old", 4, 3));

        change(log, 4, MembershipChange.START_DECOMMISSION);
        change(log, 4, MembershipChange.FINISH_JOIN);
        run(log, createTopic("new", 4, 3));

        assertThat(partitions(log, "old")).noneMatch(state -> state.isLedBy(4));
        assertThat(partitions(log, "new")).noneMatch(state -> state.replicas().contains(4));
        assertThat(change(log, 4, MembershipChange.FINISH_DECOMMISSION).map(CommandRejection::code))
                .contains(Code.BROKER_IN_USE);
    }

    /// A decommissioned node is still listed days later:
    /// <https://github.com/redpanda-data/redpanda/issues/6846>
    @Test
    void decommissionedNodeIsRemovedWhenItStopsAndReturnsOnlyWithANewDirectory() {
        var log = ControllerHarness.withBrokers(2);
        change(log, 2, MembershipChange.START_DECOMMISSION);
        change(log, 2, MembershipChange.FINISH_DECOMMISSION);
        assertThat(log.image.brokers().broker(2)).isPresent();

        log.advance(2 * ControllerSettings.DEFAULT.sessionTimeoutMs());
        log.commitAll();

        assertThat(log.image.brokers().broker(2)).isEmpty();
        assertThat(start(log, 2, directory(2)).map(CommandRejection::code))
                .contains(Code.NODE_DECOMMISSIONED);
        assertThat(start(log, 2, directory(22))).isEmpty();
        assertThat(log.image.brokers().membership(2)).isEqualTo(BrokerMembership.JOINING);
    }

    @Test
    void internalTopicGrowsToThreeReplicasWhenTheThirdNodeJoins() {
        var log = ControllerHarness.withBroker();
        run(
                log,
                new ControllerCommand.CreateTopic(
                        TOPIC,
                        OFFSETS,
                        OptionalInt.of(3),
                        OptionalInt.of(1),
                        new TreeMap<>(),
                        false,
                        true));
        run(log, createTopic("orders", 1, 1));

        start(log, 2, directory(2));
        assertThat(log.image.topics().reassigning()).isEmpty();
        start(log, 3, directory(3));

        assertThat(partitions(log, OFFSETS))
                .allSatisfy(
                        state ->
                                assertThat(state.targetReplicas())
                                        .containsExactlyInAnyOrder(1, 2, 3));
        assertThat(partitions(log, "orders")).noneMatch(PartitionState::isReassigning);
    }

    private static List<PartitionState> partitions(ControllerHarness log, String topic) {
        return log.image.topics().topic(topic).orElseThrow().partitions();
    }

    private static Optional<CommandRejection> start(
            ControllerHarness log, int nodeId, UUID directory) {
        var rejection = run(log, register(nodeId, incarnation(nodeId), 0, false, directory));
        if (rejection.isEmpty()) {
            log.handle(new ControllerEvent.StreamOpened(nodeId, incarnation(nodeId)));
            log.commitAll();
        }
        return rejection;
    }

    private static Optional<CommandRejection> change(
            ControllerHarness log, int nodeId, MembershipChange change) {
        return run(log, new ControllerCommand.ChangeMembership(nodeId, change, false));
    }

    /// Runs a command to its end, and returns its rejection if there is one.
    private static Optional<CommandRejection> run(
            ControllerHarness log, ControllerCommand command) {
        long id = log.submit(command);
        log.commitAll();
        return log.reply(id).orElseThrow() instanceof CommandOutcome.Rejected(var rejection, _)
                ? Optional.of(rejection)
                : Optional.empty();
    }
}
