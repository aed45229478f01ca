// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.register;
import static dev.weir.metadata.controller.core.ControllerFixtures.rejectionCode;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.CommandResult.CurrentRegistration;
import dev.weir.metadata.controller.core.CommandResult.Registered;
import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Tests the validation of broker registrations and their effect on the broker's partitions.
class RegisterBrokerDeciderTest {

    private static final UUID NEXT = new UUID(300, 1);

    @Test
    void firstRegistrationStartsFenced() {
        // Given
        var image = ClusterImage.EMPTY;

        // When
        var decision =
                accepted(
                        RegisterBrokerDecider.decide(
                                register(1, NEXT, 0, false, directory(1)), allLive(image)));

        // Then
        var broker = image.with(decision.records()).brokers().broker(1).orElseThrow();
        assertThat(broker.isFenced()).isTrue();
        assertThat(broker.incarnation()).isEqualTo(NEXT);
        assertThat(decision.result()).isEqualTo(new Registered(1));
    }

    @Test
    void nodeThatWaitsForTheFirstControllerMayRegisterItsReplicaLimit() {
        var log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.handle(new ControllerEvent.BecameLeader(log.term, log.image));

        long query = log.submit(new ControllerCommand.GetRegistration(1));
        log.commitAll();

        var reply = (CommandOutcome.Committed) log.reply(query).orElseThrow();
        assertThat(reply.result()).isEqualTo(new CurrentRegistration(0, List.of()));
    }

    @Test
    void newIncarnationMustNameCurrentRegistration() {
        // Given: brokers 1 to 3 have registration numbers 1 to 3.
        var context = allLive(ControllerFixtures.live(3));

        // When, Then
        assertThat(accepted(RegisterBrokerDecider.currentRegistration(2, context)).result())
                .isEqualTo(new CurrentRegistration(2, List.of()));
        assertThat(accepted(RegisterBrokerDecider.currentRegistration(9, context)).result())
                .isEqualTo(new CurrentRegistration(0, List.of()));
        assertThat(decide(register(2, NEXT, 2, true, directory(2)), context).result())
                .isEqualTo(new Registered(4));
        assertThat(
                        rejectionCode(
                                RegisterBrokerDecider.decide(
                                        register(2, NEXT, 1, true, directory(2)), context)))
                .isEqualTo(Code.STALE_REGISTRATION);
        assertThat(
                        rejectionCode(
                                RegisterBrokerDecider.decide(
                                        register(2, NEXT, 0, true, directory(2)), context)))
                .isEqualTo(Code.STALE_REGISTRATION);
    }

    @Test
    void repeatedRegistrationIsIdempotent() {
        var again = register(2, incarnation(2), 0, true, directory(2));

        var decision = decide(again, allLive(ControllerFixtures.live(3)));

        assertThat(decision.records()).isEmpty();
        assertThat(decision.result()).isEqualTo(new Registered(2));
    }

    @Test
    void rejectsUnsupportedVersionAndForeignDirectory() {
        // Given
        var context = allLive(ControllerFixtures.live(2));
        var base = register(3, NEXT, 0, true, directory(3));
        var newer =
                new RegisterBroker(
                        3,
                        NEXT,
                        0,
                        base.clientEndpoint(),
                        base.internalEndpoint(),
                        base.rack(),
                        base.directories(),
                        FeatureLevels.MAX_WEIR_VERSION_LEVEL + 1,
                        FeatureLevels.MAX_WEIR_VERSION_LEVEL + 2,
                        true,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of());

        // When, Then
        assertThat(rejectionCode(RegisterBrokerDecider.decide(newer, context)))
                .isEqualTo(Code.UNSUPPORTED_VERSION);
        assertThat(
                        rejectionCode(
                                RegisterBrokerDecider.decide(
                                        register(3, NEXT, 0, true, directory(1)), context)))
                .isEqualTo(Code.WRONG_DIRECTORY);
    }

    @Test
    void soleBrokerLeadsInNewEpochOnceReconnected() {
        // Given
        var image = withPartition(ControllerFixtures.live(1), partition(1, List.of(1), List.of()));

        // When
        var registered = after(image, register(1, NEXT, 1, true, directory(1)));

        // Then
        assertThat(p0(registered).leader()).isEmpty();
        assertThat(p0(registered).isr()).containsExactly(1);
        assertThat(p0(registered).leaderEpoch()).isEqualTo(6);

        // When
        var live = registered.with(maintenance(registered, 1));

        // Then
        assertThat(live.brokers().broker(1).orElseThrow().isFenced()).isFalse();
        assertThat(p0(live).leader()).hasValue(1);
        assertThat(p0(live).leaderEpoch()).isEqualTo(7);
    }

    @Test
    void movesLeadershipsToLiveMemberInSameBatch() {
        // Given
        var image =
                withPartition(
                        ControllerFixtures.live(3), partition(3, List.of(1, 2, 3), List.of()));

        // When
        var next = p0(after(image, register(1, NEXT, 1, true, directory(1))));

        // Then
        assertThat(next.leader()).hasValue(2);
        assertThat(next.isr()).containsExactly(2, 3);
        assertThat(next.leaderEpoch()).isEqualTo(6);
        assertThat(next.partitionEpoch()).isEqualTo(9);
    }

    @Test
    void wipedDirectoryLeavesIsrAndIsReassignedBeforeUnfencing() {
        // Given
        var wiped = new UUID(200, 99);
        var inIsr =
                withPartition(
                        ControllerFixtures.live(3), partition(3, List.of(1, 2, 3), List.of()));
        var inElr = withPartition(ControllerFixtures.live(3), partition(3, List.of(2), List.of(1)));

        // When
        var registered = after(inIsr, register(1, NEXT, 1, false, wiped));

        // Then
        assertThat(p0(registered).isr()).containsExactly(2, 3);
        assertThat(p0(registered).elr()).isEmpty();
        assertThat(p0(registered).recovering()).isEmpty();
        assertThat(p0(after(inElr, register(1, NEXT, 1, false, wiped))).elr()).isEmpty();
        var live = registered.with(maintenance(registered, 1, 2, 3));
        assertThat(p0(live).directoryOf(1)).isEqualTo(wiped);
        assertThat(p0(live).isr()).containsExactly(2, 3);
    }

    @Test
    void rebootDropsMembersOnlyForReplicatedDurability() {
        // Given
        var fsync = withPartition(ControllerFixtures.live(1), partition(1, List.of(1), List.of()));
        var replicated =
                fsync.with(
                        List.of(
                                new ConfigSet(
                                        new ConfigScope.Topic(ControllerFixtures.TOPIC),
                                        ConfigKeys.DURABILITY.name(),
                                        ConfigKeys.REPLICATED)));
        var otherBoot = register(1, NEXT, 1, false, directory(1));
        var sameBoot = register(1, NEXT, 1, true, directory(1));

        // When, Then
        assertThat(p0(after(fsync, otherBoot)).isr()).containsExactly(1);
        assertThat(p0(after(replicated, sameBoot)).isr()).containsExactly(1);
        var dropped = after(replicated, otherBoot);
        assertThat(p0(dropped).isr()).isEmpty();
        assertThat(p0(dropped).recovering()).containsExactly(1);
        var live = dropped.with(maintenance(dropped, 1));
        assertThat(p0(live).leader()).hasValue(1);
        assertThat(p0(live).recovering()).isEmpty();
    }

    @Test
    void unprovenFsyncCountsAsReplicated() {
        // Given
        var base = partition(1, List.of(1), List.of());
        var unproven = PartitionTransitions.withFsyncUnproven(base, true);
        var image = withPartition(ControllerFixtures.live(1), unproven);

        // When
        var next = p0(after(image, register(1, NEXT, 1, false, directory(1))));

        // Then
        assertThat(next.recovering()).containsExactly(1);
    }

    @Test
    void registrationWithMaxReplicasFitsInOneBatch() {
        // Given: the worst case for size, with three replicas, high epochs and one topic per
        // partition.
        var settings = ControllerSettings.DEFAULT;
        var records = new ArrayList<MetadataRecord>();
        for (var i = 0; i < settings.maxReplicasPerBroker(); i++) {
            var topicId = new UUID(i, i);
            records.add(new TopicCreated(topicId, "t" + i));
            records.add(
                    new PartitionCreated(
                            topicId,
                            0,
                            PartitionState.builder(
                                            List.of(1, 2, 3),
                                            List.of(directory(1), directory(2), directory(3)))
                                    .isr(List.of(1, 2))
                                    .elr(List.of(3))
                                    .leaderEpoch(1 << 20)
                                    .partitionEpoch(1 << 20)
                                    .build()));
        }
        var image = ControllerFixtures.live(3).with(records);

        // When
        var decision = decide(register(1, NEXT, 1, false, new UUID(9, 9)), allLive(image));

        // Then
        assertThat(decision.records()).hasSize(1 + settings.maxReplicasPerBroker());
        assertThat(MetadataBatchCodec.encode(new MetadataBatch(1000, 1000, decision.records())))
                .hasSizeLessThanOrEqualTo(MetadataBatch.MAX_BYTES);
    }

    private static ControllerDecision.Accept decide(
            RegisterBroker command, DecisionContext context) {
        return accepted(RegisterBrokerDecider.decide(command, context));
    }

    private static ClusterImage after(ClusterImage image, RegisterBroker command) {
        return image.with(decide(command, allLive(image)).records());
    }

    private static List<MetadataRecord> maintenance(ClusterImage image, Integer... connected) {
        return ControllerMaintenance.nextBatch(
                ControllerFixtures.context(image, connected),
                new java.util.TreeSet<>(),
                new java.util.TreeSet<>(),
                ControllerMaintenance::reconcilePartitions);
    }
}
