// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.TOPIC;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.context;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.rejectionCode;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.CommandResult.LeadersElected;
import dev.weir.metadata.controller.core.CommandResult.ProducerIds;
import dev.weir.metadata.controller.core.CommandResult.ShutdownProgress;
import dev.weir.metadata.controller.core.CommandResult.TopicCreatedOrAltered;
import dev.weir.metadata.controller.core.CommandResult.TopicRemoved;
import dev.weir.metadata.controller.core.ControllerCommand.AllocateProducerIds;
import dev.weir.metadata.controller.core.ControllerCommand.AlterConfigs;
import dev.weir.metadata.controller.core.ControllerCommand.AlterTopic;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.controller.core.ControllerCommand.DeleteTopic;
import dev.weir.metadata.controller.core.ControllerCommand.ElectLeaders;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.controller.core.ControllerCommand.ReportFailedDirectory;
import dev.weir.metadata.controller.core.ControllerCommand.StartShutdown;
import dev.weir.metadata.controller.core.ControllerCommand.TopicRef;
import dev.weir.metadata.controller.core.ControllerCommand.UnregisterBroker;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Tests the decisions that [CommandDispatcher] returns for topic, configuration, broker and
/// election commands.
class CommandDispatcherTest {

    private static final ConfigScope TOPIC_SCOPE = new ConfigScope.Topic(TOPIC);
    private static final ConfigScope CLUSTER = new ConfigScope.Cluster();
    private static final TopicRef ORDERS = new TopicRef.ByName("orders");

    private static final ClusterImage IMAGE =
            withPartition(ControllerFixtures.live(3), partition(3, List.of(1, 2, 3), List.of()));

    @Test
    void deletesATopicByNameOrId() {
        for (var topic : List.of(ORDERS, new TopicRef.ById(TOPIC))) {
            // When
            var decision = accepted(decide(new DeleteTopic(topic), IMAGE));

            // Then
            assertThat(IMAGE.with(decision.records()).topics().all()).isEmpty();
            assertThat(decision.result()).isEqualTo(new TopicRemoved(TOPIC, "orders"));
        }
        assertThat(rejectionCode(decide(new DeleteTopic(new TopicRef.ByName("x")), IMAGE)))
                .isEqualTo(Code.UNKNOWN_TOPIC);
        assertThat(rejectionCode(decide(new DeleteTopic(new TopicRef.ById(new UUID(0, 0))), IMAGE)))
                .isEqualTo(Code.UNKNOWN_TOPIC_ID);
    }

    @Test
    void partitionsGrowAndNeverShrink() {
        // When
        var decision = accepted(decide(alterTopic(4, Map.of()), IMAGE));

        // Then
        var after = IMAGE.with(decision.records());
        assertThat(after.topics().topic(TOPIC).orElseThrow().partitions()).hasSize(4);
        assertThat(((TopicCreatedOrAltered) decision.result()).firstPartition()).isEqualTo(1);
        assertThat(p0(after)).isEqualTo(p0(IMAGE));
        assertThat(accepted(decide(alterTopic(1, Map.of()), IMAGE)).records()).isEmpty();
        assertThat(rejectionCode(decide(alterTopic(0, Map.of()), IMAGE)))
                .isEqualTo(Code.INVALID_PARTITIONS);
        assertThat(rejectionCode(decide(alterTopic(100_002, Map.of()), IMAGE)))
                .isEqualTo(Code.LIMIT_EXCEEDED);
        var fewer = IMAGE.with(List.of(new BrokerFenced(3, 3)));
        var grown =
                (TopicCreatedOrAltered) accepted(decide(alterTopic(2, Map.of()), fewer)).result();
        assertThat(grown.partitions().getFirst().replicas())
                .as("the replication factor is unchanged")
                .hasSize(3);
        assertThat(grown.partitions().getFirst().isr()).doesNotContain(3);
    }

    @Test
    void invalidConfigRejectsWholeTopicAlteration() {
        var bad = Map.of("segment.ms", Optional.of("x"));

        assertThat(rejectionCode(decide(alterTopic(4, bad), IMAGE))).isEqualTo(Code.INVALID_CONFIG);
    }

    @Test
    void setsAndRemovesConfiguration() {
        // Given
        var set = configs(TOPIC_SCOPE, Map.of("segment.ms", Optional.of("7")));
        var remove = configs(TOPIC_SCOPE, Map.of("segment.ms", Optional.empty()));

        // When
        var with = IMAGE.with(accepted(decide(set, IMAGE)).records());

        // Then
        assertThat(with.configs().explicitValue(TOPIC_SCOPE, "segment.ms")).contains("7");
        assertThat(accepted(decide(set, with)).records()).as("no change").isEmpty();
        assertThat(with.with(accepted(decide(remove, with)).records())).isEqualTo(IMAGE);
        assertThat(accepted(decide(remove, IMAGE)).records()).as("nothing to remove").isEmpty();
    }

    @Test
    void rejectsInvalidConfiguration() {
        var unknownTopic = new ConfigScope.Topic(new UUID(0, 0));
        var bySize = Map.of("segment.bytes", Optional.of("1"));
        var byTypo = Map.of("segment.byte", Optional.<String>empty());
        var fine = Map.of("segment.ms", Optional.of("1"));

        assertThat(rejectionCode(decide(configs(TOPIC_SCOPE, bySize), IMAGE)))
                .isEqualTo(Code.INVALID_CONFIG);
        assertThat(rejectionCode(decide(configs(TOPIC_SCOPE, byTypo), IMAGE)))
                .isEqualTo(Code.INVALID_CONFIG);
        assertThat(rejectionCode(decide(configs(unknownTopic, fine), IMAGE)))
                .isEqualTo(Code.UNKNOWN_TOPIC_ID);
        assertThat(rejectionCode(decide(configs(new ConfigScope.Broker(9), fine), IMAGE)))
                .isEqualTo(Code.UNKNOWN_BROKER);
        assertThat(
                        rejectionCode(
                                decide(
                                        new AlterConfigs(
                                                new ConfigTarget.OfTopic("x"),
                                                new TreeMap<>(fine),
                                                false),
                                        IMAGE)))
                .isEqualTo(Code.UNKNOWN_TOPIC);
    }

    @Test
    void loweringMinIsrClearsElrIfIsrMeetsIt() {
        // Given
        var image =
                withPartition(ControllerFixtures.live(3), partition(3, List.of(1), List.of(2, 3)));

        for (var scope : List.of(TOPIC_SCOPE, CLUSTER)) {
            // When
            var one = configs(scope, Map.of("min.insync.replicas", Optional.of("1")));
            var three = configs(scope, Map.of("min.insync.replicas", Optional.of("3")));

            // Then
            assertThat(p0(image.with(accepted(decide(one, image)).records())).elr()).isEmpty();
            assertThat(p0(image.with(accepted(decide(three, image)).records())).elr())
                    .containsExactly(2, 3);
        }
    }

    @Test
    void switchToFsyncIsUnprovenAndToReplicatedIsImmediate() {
        // Given
        var relax = configs(CLUSTER, Map.of("durability", Optional.of("replicated")));
        var tighten = configs(TOPIC_SCOPE, Map.of("durability", Optional.of("fsync")));

        // When
        var relaxed = IMAGE.with(accepted(decide(relax, IMAGE)).records());
        var tightened = relaxed.with(accepted(decide(tighten, relaxed)).records());
        var again = tightened.with(accepted(decide(relaxTopic(), tightened)).records());

        // Then
        assertThat(p0(relaxed)).isEqualTo(p0(IMAGE));
        assertThat(p0(tightened).fsyncUnproven()).isTrue();
        assertThat(p0(tightened).partitionEpoch()).isEqualTo(9);
        assertThat(p0(again).fsyncUnproven()).isFalse();
    }

    @Test
    void producerIdBlocksNeverOverlap() {
        // Given
        var allocate = new AllocateProducerIds(1, incarnation(1));

        // When
        var first = accepted(decide(allocate, IMAGE));
        var second = accepted(decide(allocate, IMAGE.with(first.records())));

        // Then
        assertThat(first.result()).isEqualTo(new ProducerIds(0, 1_000));
        assertThat(second.result()).isEqualTo(new ProducerIds(1_000, 1_000));
        assertThat(rejectionCode(decide(new AllocateProducerIds(1, new UUID(0, 0)), IMAGE)))
                .isEqualTo(Code.STALE_INCARNATION);
        assertThat(rejectionCode(decide(new AllocateProducerIds(9, incarnation(9)), IMAGE)))
                .isEqualTo(Code.UNKNOWN_BROKER);
    }

    @Test
    void unregistersOnlyFencedBrokerWithoutReplicas() {
        var empty = ControllerFixtures.live(2);
        var fenced = empty.with(List.of(new BrokerFenced(2, 2)));
        var holding = IMAGE.with(List.of(new BrokerFenced(2, 2)));

        assertThat(rejectionCode(decide(new UnregisterBroker(2), empty)))
                .isEqualTo(Code.BROKER_IN_USE);
        assertThat(rejectionCode(decide(new UnregisterBroker(2), holding)))
                .isEqualTo(Code.BROKER_IN_USE);
        assertThat(rejectionCode(decide(new UnregisterBroker(9), empty)))
                .isEqualTo(Code.UNKNOWN_BROKER);
        var removed = fenced.with(accepted(decide(new UnregisterBroker(2), fenced)).records());
        assertThat(removed.brokers().broker(2)).isEmpty();
    }

    @Test
    void controlledShutdownTransfersLeaderships() {
        // Given
        var stop = new StartShutdown(1, incarnation(1));
        var alone = withPartition(ControllerFixtures.live(1), partition(1, List.of(1), List.of()));

        // When
        var decision = accepted(decide(stop, IMAGE));

        // Then
        var after = IMAGE.with(decision.records());
        assertThat(p0(after).leader()).hasValue(2);
        assertThat(decision.result()).isEqualTo(new ShutdownProgress(0));
        assertThat(accepted(decide(stop, after)).records()).isEmpty();
        assertThat(accepted(decide(stop, alone)).result()).isEqualTo(new ShutdownProgress(1));
        assertThat(rejectionCode(decide(new StartShutdown(1, new UUID(0, 0)), IMAGE)))
                .isEqualTo(Code.STALE_INCARNATION);
    }

    @Test
    void directoryFailureRemovesLeaderAndIsRecordedOnce() {
        // Given
        var alone = withPartition(ControllerFixtures.live(1), partition(1, List.of(1), List.of()));
        var report = new ReportFailedDirectory(1, incarnation(1), directory(1));

        // When
        var failed = alone.with(accepted(decide(report, alone)).records());

        // Then
        assertThat(p0(failed).leader()).isEmpty();
        assertThat(p0(failed).isr()).containsExactly(1);
        assertThat(accepted(decide(report, failed)).records()).isEmpty();
        assertThat(ControllerMaintenance.reconcilePartitions(context(failed, 1), 10)).isEmpty();
        var wrong = new ReportFailedDirectory(1, incarnation(1), new UUID(0, 0));
        assertThat(rejectionCode(decide(wrong, alone))).isEqualTo(Code.WRONG_DIRECTORY);
    }

    @Test
    void preferredElectionRequiresLiveInSyncReplica() {
        // Given
        var image = withPartition(ControllerFixtures.live(3), ledBy(2, List.of(1, 2)));
        var notInSync = withPartition(ControllerFixtures.live(3), ledBy(2, List.of(2, 3)));

        // When
        var decision = accepted(decide(elect(ElectionKind.PREFERRED), image));

        // Then
        assertThat(p0(image.with(decision.records())).leader()).hasValue(1);
        assertThat(decision.result()).isEqualTo(new LeadersElected(new TreeSet<>(List.of(P0))));
        assertThat(accepted(decide(elect(ElectionKind.PREFERRED), notInSync)).records()).isEmpty();
        assertThat(accepted(decide(elect(ElectionKind.PREFERRED), IMAGE)).records()).isEmpty();
        assertThat(
                        accepted(
                                        CommandDispatcher.decide(
                                                elect(ElectionKind.PREFERRED), context(image, 2)))
                                .records())
                .as("the preferred replica is disconnected")
                .isEmpty();
    }

    @Test
    void uncleanElectionPicksLiveReplicaIfLeaderless() {
        // Given: the partition has no leader, and its only ISR member is fenced.
        var orphan =
                withPartition(
                                ControllerFixtures.live(3),
                                partition(3, List.of(1), List.of(), List.of(), OptionalInt.empty()))
                        .with(List.of(new BrokerFenced(1, 1)));

        // When
        var context = ControllerFixtures.withEqualLogs(allLive(orphan), 2, 3);
        var decision = accepted(CommandDispatcher.decide(elect(ElectionKind.UNCLEAN), context));

        // Then
        var next = p0(orphan.with(decision.records()));
        assertThat(next.leader()).hasValue(2);
        assertThat(next.isr()).containsExactly(2);
        assertThat(next.elr()).isEmpty();
        assertThat(next.uncleanEpoch()).isEqualTo(next.leaderEpoch());
        assertThat(accepted(decide(elect(ElectionKind.UNCLEAN), IMAGE)).records())
                .as("the partition has a leader and a full ISR")
                .isEmpty();
    }

    @Test
    void uncleanElectionWithLeaderMarksEpochUncleanOnce() {
        var image = withPartition(ControllerFixtures.live(3), ledBy(1, List.of(1, 2)));

        var decision = accepted(decide(elect(ElectionKind.UNCLEAN), image));

        var next = image.with(decision.records());
        assertThat(p0(next).leader()).hasValue(1);
        assertThat(p0(next).leaderEpoch()).isEqualTo(6);
        assertThat(p0(next).uncleanEpoch()).isEqualTo(6);
        assertThat(accepted(decide(elect(ElectionKind.UNCLEAN), next)).records())
                .as("once")
                .isEmpty();
    }

    private static PartitionState ledBy(int leader, List<Integer> isr) {
        return partition(3, isr, List.of(), List.of(), OptionalInt.of(leader));
    }

    private static ElectLeaders elect(ElectionKind kind) {
        return new ElectLeaders(new TreeSet<>(List.of(P0)), kind);
    }

    private static AlterConfigs relaxTopic() {
        return configs(TOPIC_SCOPE, Map.of("durability", Optional.of("replicated")));
    }

    private static AlterConfigs configs(ConfigScope scope, Map<String, Optional<String>> changes) {
        return new AlterConfigs(new ConfigTarget.OfScope(scope), new TreeMap<>(changes), false);
    }

    private static AlterTopic alterTopic(int total, Map<String, Optional<String>> changes) {
        return new AlterTopic(
                ORDERS, OptionalInt.of(total), new TreeMap<>(changes), false, List.of());
    }

    private static ControllerDecision decide(ControllerCommand command, ClusterImage image) {
        return CommandDispatcher.decide(command, allLive(image));
    }
}
