// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.register;
import static dev.weir.metadata.controller.core.ControllerFixtures.rejectionCode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests the metadata that is produced when a metadata quorum has lost its majority and is rebuilt
/// from one surviving node. Also tests how a controller that starts with this metadata elects
/// leaders and handles unfinished reassignments.
class RecoveredImageTest {
    private static final UUID TOPIC = new UUID(1, 1);
    private static final UUID OLD_ID = new UUID(2, 1);
    private static final UUID NEW_ID = new UUID(2, 2);
    private static final UUID NEW_PROCESS = new UUID(3, 1);

    private final ControllerHarness before = ControllerHarness.withBrokers(3);

    /// Revisions go backwards after a recovery: <https://github.com/etcd-io/website/pull/818>
    @Test
    void reusesNothingOfChangesThatOnlyLostVotersHad() {
        var survivor = createTopic();
        before.submit(new ControllerCommand.AllocateProducerIds(2, incarnation(2)));
        before.commitAll();
        // The sessions of all brokers expire, which raises the leader epoch.
        before.advance(3 * ControllerSettings.DEFAULT.sessionTimeoutMs());
        before.commitAll();
        var lost = before.image;
        assertThat(partition(lost).leaderEpoch()).isGreaterThan(partition(survivor).leaderEpoch());

        var recovered = RecoveredImage.of(survivor, NEW_ID);

        assertThat(recovered.offset()).isGreaterThan(lost.offset());
        assertThat(recovered.nextProducerId()).isGreaterThan(lost.nextProducerId());
        assertThat(partition(recovered).leaderEpoch()).isGreaterThan(partition(lost).leaderEpoch());
        assertThat(partition(recovered).leader()).isEmpty();
        assertThat(partition(recovered).isr()).isEqualTo(partition(survivor).isr());
        assertThat(partition(recovered).uncleanEpoch()).isZero();
    }

    @Test
    void keepsTheFormationAndDescendsOnlyFromWhatTheSurvivorHad() {
        var survivor = before.image;
        before.submit(
                ControllerFixtures.register(
                        9,
                        ControllerFixtures.incarnation(9),
                        0,
                        false,
                        ControllerFixtures.directory(9)));
        before.commitAll();

        var recovered = RecoveredImage.of(survivor, NEW_ID);

        assertThat(recovered.relationTo(survivor.position().orElseThrow()))
                .isEqualTo(TimelineRelation.DESCENDS);
        assertThat(recovered.relationTo(before.image.position().orElseThrow()))
                .isEqualTo(TimelineRelation.DIVERGED);
    }

    @Test
    void replacesMetadataId() {
        var image =
                before.image.with(
                        List.of(
                                new ConfigSet(
                                        new ConfigScope.Cluster(),
                                        TopicDefaults.METADATA_ID,
                                        OLD_ID.toString())));

        assertThat(TopicDefaults.metadataId(RecoveredImage.of(image, NEW_ID))).contains(NEW_ID);
    }

    @Test
    void controllerUnfencesOnlyProcessesThatRegisterAfterRecovery() {
        var after = new ControllerHarness(ControllerSettings.DEFAULT);
        after.image = RecoveredImage.of(createTopic(), NEW_ID);
        after.index = after.image.offset();
        after.handle(new ControllerEvent.BecameLeader(++after.term, after.image));
        after.commitAll();

        after.handle(new ControllerEvent.StreamOpened(2, incarnation(2)));
        after.submit(register(4, NEW_PROCESS, 0, false, directory(4)));
        after.commitAll();
        after.handle(new ControllerEvent.StreamOpened(4, NEW_PROCESS));
        after.commitAll();

        assertThat(after.image.brokers().all())
                .filteredOn(broker -> !broker.isFenced())
                .extracting(BrokerState::nodeId)
                .containsExactly(4);
        assertThat(partition(after.image).leader()).isEmpty();
    }

    @Test
    void reassignedPartitionElectsTheLongestLogAndKeepsItsTarget() {
        var image = recover(copying(List.of(4, 2, 3), 1, 2, 3));

        assertThat(reconcile(allLive(image))).as("before the logs are compared").isEmpty();
        var elected = reconcile(onlyNode4HasRecords(allLive(image))).orElseThrow();

        assertThat(elected.leader()).hasValue(4);
        assertThat(elected.isr()).containsExactly(4);
        assertThat(elected.targetReplicas()).containsExactly(4, 2, 3);
    }

    @Test
    void addedReplicaSurvivesACancelAndAnotherTargetUntilTheLogsAreCompared() {
        var image = recover(copying(List.of(4, 2, 3), 1, 2, 3));

        assertThat(rejectionCode(reassign(image, List.of())))
                .isEqualTo(CommandRejection.Code.INVALID_REPLICA_ASSIGNMENT);
        var changed = image.with(accepted(reassign(image, List.of(1, 2, 3))).records());

        assertThat(partition(changed).replicas()).contains(4);
        assertThat(ReassignmentScheduler.nextBatch(allLive(changed))).isEmpty();
    }

    @Test
    void reassignmentDoesNotCompleteWithAnIsrFromBeforeTheRecovery() {
        var image = recover(copying(List.of(4), 1, 2, 3, 4));
        var next = reconcile(allLive(image)).orElse(partition(image));

        assertThat(ReassignmentScheduler.advance(P0, next, allLive(image)).replicas())
                .containsExactly(1, 2, 3, 4);
    }

    @Test
    void uncleanElectionChoosesTheLongestLogOfTheLiveReplicas() {
        var image = recover(copying(List.of(4), 1, 2, 3));
        var context = ControllerFixtures.context(image, 1, 4);
        var command =
                new ControllerCommand.ElectLeaders(
                        new TreeSet<>(List.of(P0)), ControllerCommand.ElectionKind.UNCLEAN);

        assertThat(ControllerFixtures.rejectionCode(RequestedElection.decide(command, context)))
                .isEqualTo(CommandRejection.Code.BUSY);
        var decision = RequestedElection.decide(command, onlyNode4HasRecords(context));

        assertThat(partition(image.with(accepted(decision).records())).leader()).hasValue(4);
    }

    @Test
    void queuedReassignmentIsCancelledSoThatNoReplicaReplacesAnOrphan() {
        var queued =
                ControllerFixtures.partition(3, List.of(1, 2, 3), List.of()).toBuilder()
                        .targetReplicas(List.of(4))
                        .build();

        var state = partition(recover(queued));

        assertThat(state.isReassigning()).isFalse();
        assertThat(state.isr()).containsExactly(1, 2, 3);
    }

    @Test
    void loweredReplicationFactorElectsTheLongestLog() {
        var shrinking =
                ControllerFixtures.partition(4, List.of(1, 2, 3), List.of()).toBuilder()
                        .targetReplicas(List.of(4))
                        .build();

        var context = onlyNode4HasRecords(allLive(recover(shrinking)));

        assertThat(reconcile(context).orElseThrow().leader()).hasValue(4);
    }

    /// Returns a partition with the original replicas 1 to 3, to which node 4 was added.
    private static PartitionState copying(List<Integer> target, Integer... isr) {
        return ControllerFixtures.partition(4, List.of(isr), List.of()).toBuilder()
                .replicationFactor(3)
                .targetReplicas(target)
                .build();
    }

    /// Returns the recovered image of four brokers, which are live again.
    private static ClusterImage recover(PartitionState state) {
        var last = ControllerFixtures.withPartition(ControllerFixtures.live(4), state);
        return RecoveredImage.of(last, NEW_ID)
                .with(
                        IntStream.rangeClosed(1, 4)
                                .<MetadataRecord>mapToObj(node -> new BrokerUnfenced(node, node))
                                .toList());
    }

    private static DecisionContext onlyNode4HasRecords(DecisionContext context) {
        for (int node = 1; node <= 4; node++) {
            var end = new ControllerCommand.LogEnd(node == 4 ? 6 : 0, node == 4 ? 100 : 0);
            context.logEnds().put(P0, node, incarnation(node), end);
        }
        return context;
    }

    private static Optional<PartitionState> reconcile(DecisionContext context) {
        return PartitionLeaderElector.reconcile(P0, partition(context.image()), context);
    }

    private static ControllerDecision reassign(ClusterImage image, List<Integer> target) {
        return CommandDispatcher.decide(
                new ControllerCommand.AlterReassignments(new TreeMap<>(Map.of(P0, target)), false),
                allLive(image));
    }

    private ClusterImage createTopic() {
        before.submit(
                new ControllerCommand.CreateTopic(
                        TOPIC,
                        "t",
                        OptionalInt.of(1),
                        OptionalInt.of(3),
                        new TreeMap<>(),
                        false,
                        false));
        before.commitAll();
        return before.image;
    }

    private static PartitionState partition(ClusterImage image) {
        return image.topics().partition(new TopicIdPartition(TOPIC, 0)).orElseThrow();
    }
}
