// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.createTopic;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.register;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.core.CommandOutcome.Committed;
import dev.weir.metadata.controller.core.CommandOutcome.NotController;
import dev.weir.metadata.controller.core.CommandOutcome.Rejected;
import dev.weir.metadata.controller.core.CommandOutcome.Unknown;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.GetRegistration;
import dev.weir.metadata.controller.core.ControllerCommand.UnregisterBroker;
import dev.weir.metadata.controller.core.ControllerEvent.BecameLeader;
import dev.weir.metadata.controller.core.ControllerEvent.EntryApplied;
import dev.weir.metadata.controller.core.ControllerEvent.LostLeadership;
import dev.weir.metadata.controller.core.ControllerEvent.ProbeFinished;
import dev.weir.metadata.controller.core.ControllerEvent.ProposalFailed;
import dev.weir.metadata.controller.core.ControllerEvent.StreamClosed;
import dev.weir.metadata.controller.core.ControllerEvent.StreamOpened;
import dev.weir.metadata.image.ApplyResult.SkipReason;
import dev.weir.metadata.image.ApplyResult.Skipped;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.FeatureLevelSet;

import org.junit.jupiter.api.Test;

import java.util.UUID;

/// Tests activation, replies, failed proposals and broker fencing of [ActiveController] through a
/// [ControllerHarness].
class ActiveControllerTest {

    @Test
    void defersCommandsUntilActivationIsApplied() {
        // Given
        var log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.handle(new BecameLeader(1, ClusterImage.EMPTY));

        // When
        var query = log.submit(new GetRegistration(1));

        // Then
        assertThat(log.controller.isActive()).isFalse();
        assertOnlyActivationIsProposed(log, 1);
        assertThat(log.reply(query)).isEmpty();
        log.commitAll();
        assertThat(log.controller.isActive()).isTrue();
        assertThat(log.reply(query).orElseThrow()).isInstanceOf(Committed.class);
    }

    @Test
    void standbyRepliesNotController() {
        var log = new ControllerHarness(ControllerSettings.DEFAULT);

        var query = log.submit(new GetRegistration(1));

        assertThat(log.reply(query)).containsInstanceOf(NotController.class);
    }

    @Test
    void firstActivationSetsFeatureLevel() {
        assertThat(ControllerHarness.active().image.features())
                .containsEntry(FeatureLevelSet.WEIR_VERSION, FeatureLevels.MAX_WEIR_VERSION_LEVEL);
    }

    @Test
    void repliesOnlyAfterBatchIsApplied() {
        // Given
        var log = ControllerHarness.active();

        // When
        var first = log.submit(register(1, incarnation(1), 0, false, directory(1)));

        // Then
        assertThat(log.reply(first)).isEmpty();
        log.commitAll();
        assertThat(log.reply(first).orElseThrow())
                .isEqualTo(new Committed(new CommandResult.Registered(1), log.index));
    }

    @Test
    void decidesOnPendingImageAndDefersDependentReplies() {
        // Given
        var log = ControllerHarness.withBroker();

        // When
        var create = log.submit(createTopic("orders", 1, 1));
        var other =
                log.submit(
                        new ControllerCommand.DeleteTopic(
                                new ControllerCommand.TopicRef.ByName("orders")));
        var rejected =
                log.submit(
                        new ControllerCommand.DeleteTopic(
                                new ControllerCommand.TopicRef.ByName("orders")));

        // Then
        assertThat(log.proposed).hasSize(2);
        assertThat(log.reply(rejected)).isEmpty();
        log.commit();
        assertThat(log.reply(create).orElseThrow()).isInstanceOf(Committed.class);
        assertThat(log.reply(rejected)).as("depends on the uncommitted deletion").isEmpty();
        log.commit();
        assertThat(log.reply(other).orElseThrow()).isInstanceOf(Committed.class);
        assertThat(code(log, rejected)).isEqualTo(Code.UNKNOWN_TOPIC);
        assertThat(((Rejected) log.replies.get(rejected)).metadataOffset()).isEqualTo(log.index);
    }

    @Test
    void failedProposalRepliesUnknownAndReactivates() {
        // Given
        var log = ControllerHarness.withBroker();
        var create = log.submit(createTopic("orders", 1, 1));
        var attached = log.submit(new GetRegistration(1));
        var batch = log.proposed.remove();

        // When
        log.handle(new ProposalFailed(batch.activationId(), batch.seq(), "no leader"));

        // Then
        assertThat(log.reply(create)).containsInstanceOf(Unknown.class);
        assertThat(log.reply(attached)).containsInstanceOf(NotController.class);
        assertThat(log.controller.isActive()).isFalse();
        log.tick(ControllerSettings.DEFAULT.reactivateDelayMs());
        assertOnlyActivationIsProposed(log, 2);
        log.commitAll();
        assertThat(log.controller.isActive()).isTrue();
        var again = log.submit(createTopic("orders", 1, 1));
        log.commitAll();
        assertThat(log.reply(again).orElseThrow()).isInstanceOf(Committed.class);
    }

    @Test
    void lateAppliedBatchIsPartOfNextPendingImage() {
        // Given
        var log = ControllerHarness.withBroker();
        var create = log.submit(createTopic("orders", 1, 1));
        var batch = log.proposed.peek();
        log.handle(new ProposalFailed(batch.activationId(), batch.seq(), "timeout"));
        log.tick(ControllerSettings.DEFAULT.reactivateDelayMs());

        // When: the batch was appended before the new activation.
        log.commitAll();
        var exists =
                log.submit(
                        new ControllerCommand.CreateTopic(
                                new UUID(0, 0),
                                "orders",
                                java.util.OptionalInt.of(1),
                                java.util.OptionalInt.of(1),
                                new java.util.TreeMap<>(),
                                false,
                                false));

        // Then
        assertThat(log.reply(create)).containsInstanceOf(Unknown.class);
        assertThat(code(log, exists)).isEqualTo(Code.TOPIC_EXISTS);
    }

    @Test
    void skippedProposalRepliesUnknownAndReactivates() {
        // Given
        var log = ControllerHarness.withBroker();
        var create = log.submit(createTopic("orders", 1, 1));
        var batch = log.proposed.remove();

        // When
        log.handle(
                new EntryApplied(
                        log.term, ++log.index, batch, new Skipped(SkipReason.SEQUENCE_GAP)));

        // Then
        assertThat(log.reply(create)).containsInstanceOf(Unknown.class);
        assertThat(log.controller.isActive()).isFalse();
    }

    @Test
    void retriesFailedOrSkippedActivationAfterDelay() {
        // Given
        var log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.handle(new BecameLeader(1, ClusterImage.EMPTY));
        var lost = log.proposed.remove();

        // When
        log.handle(new ProposalFailed(lost.activationId(), 0, "not ready"));

        // Then
        assertThat(log.proposed).isEmpty();
        log.tick(ControllerSettings.DEFAULT.reactivateDelayMs());
        assertOnlyActivationIsProposed(log, 1);
        var skipped = log.proposed.remove();
        log.handle(
                new EntryApplied(
                        1, ++log.index, skipped, new Skipped(SkipReason.ACTIVATION_NOT_NEWER)));
        log.tick(ControllerSettings.DEFAULT.reactivateDelayMs());
        assertThat(log.proposed).hasSize(1);
    }

    @Test
    void losingLeadershipFailsEveryCaller() {
        // Given
        var log = ControllerHarness.withBroker();
        var proposed = log.submit(createTopic("orders", 1, 1));

        // When
        log.handle(new LostLeadership());

        // Then
        assertThat(log.reply(proposed)).containsInstanceOf(Unknown.class);
        var later = log.submit(new GetRegistration(1));
        assertThat(log.reply(later)).containsInstanceOf(NotController.class);
        log.proposed.clear();
        log.tick(10_000);
        assertThat(log.proposed).isEmpty();
    }

    @Test
    void ignoresEntryFromAnotherTerm() {
        // Given
        var log = ControllerHarness.withBroker();
        var create = log.submit(createTopic("orders", 1, 1));

        // When: the same batch is applied in a later term.
        var batch = log.proposed.peek();
        log.handle(
                new EntryApplied(
                        log.term + 1,
                        ++log.index,
                        batch,
                        new Skipped(SkipReason.BATCH_OF_ANOTHER_TERM)));

        // Then
        assertThat(log.reply(create)).isEmpty();
    }

    @Test
    void boundsInFlightBatchesAndWaitingCommands() {
        // Given
        var base = ControllerSettings.DEFAULT;
        var settings =
                new ControllerSettings(
                        base.sessionTimeoutMs(),
                        base.tickMs(),
                        base.reactivateDelayMs(),
                        2,
                        base.maxInFlightBytes(),
                        3,
                        1,
                        base.maxPartitionsPerBatch(),
                        base.maxReplicasPerBroker(),
                        true);
        var log = new ControllerHarness(settings);
        log.handle(new BecameLeader(1, ClusterImage.EMPTY));
        log.commitAll();

        // When
        var ids = new long[8];
        for (var i = 0; i < ids.length; i++) {
            ids[i] = log.submit(register(i + 1, incarnation(i + 1), 0, false, directory(i + 1)));
        }

        // Then
        assertThat(log.proposed).hasSize(2);
        assertThat(code(log, ids[5])).isEqualTo(Code.BUSY);
        assertThat(code(log, ids[7])).isEqualTo(Code.BUSY);
        log.commitAll();
        for (var i = 0; i < 5; i++) {
            assertThat(log.reply(ids[i]).orElseThrow()).isInstanceOf(Committed.class);
        }
    }

    @Test
    void fencedBrokerReregistersAndLeadsInNewEpoch() {
        // Given
        var log = ControllerHarness.withBroker();
        log.submit(createTopic("orders", 1, 1));
        log.commitAll();
        assertThat(partition(log).leaderEpoch()).isZero();

        // When: the broker's process dies, and a new incarnation registers.
        log.handle(new StreamClosed(1, incarnation(1)));
        var probe = (ControllerEffect.Probe) log.effects.getLast();
        log.handle(new ProbeFinished(probe.probeId(), 1, true));
        log.commitAll();

        // Then
        assertThat(log.image.brokers().broker(1).orElseThrow().isFenced()).isTrue();
        assertThat(partition(log).leader()).isEmpty();
        assertThat(partition(log).isr()).containsExactly(1);
        var next = new UUID(5, 5);
        log.submit(register(1, next, 1, true, directory(1)));
        log.commitAll();
        assertThat(partition(log).leader()).isEmpty();
        log.handle(new StreamOpened(1, next));
        log.commitAll();
        assertThat(partition(log).leader()).hasValue(1);
        assertThat(partition(log).leaderEpoch()).isEqualTo(2);
    }

    @Test
    void fencesBrokerAtSessionTimeout() {
        // Given
        var log = ControllerHarness.withBroker();

        // When
        log.advance(ControllerSettings.DEFAULT.sessionTimeoutMs());
        assertThat(log.proposed).isEmpty();
        log.advance(ControllerSettings.DEFAULT.tickMs());
        log.commitAll();

        // Then
        assertThat(log.image.brokers().broker(1).orElseThrow().isFenced()).isTrue();
    }

    @Test
    void newControllerProbesBrokersAndFencesDeadOnes() {
        // Given
        var before = ControllerHarness.withBroker();
        var log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.image = before.image;
        log.index = before.index;
        log.term = 2;

        // When
        log.handle(new BecameLeader(2, log.image));
        log.commitAll();

        // Then
        var probe = (ControllerEffect.Probe) log.effects.getLast();
        assertThat(probe.nodeId()).isEqualTo(1);
        log.handle(new ProbeFinished(probe.probeId(), 1, true));
        log.commitAll();
        assertThat(log.image.brokers().broker(1).orElseThrow().isFenced()).isTrue();
        var gone = log.submit(new UnregisterBroker(1));
        log.commitAll();
        assertThat(log.reply(gone).orElseThrow()).isInstanceOf(Committed.class);
    }

    @Test
    void splitsMaintenanceIntoBoundedBatches() {
        // Given
        var log = ControllerHarness.withBroker();
        for (var i = 0; i < 5; i++) {
            log.submit(createTopic("t" + i, 2_000, 1));
        }
        log.commitAll();
        assertThat(log.image.topics().partitionCount()).isEqualTo(10_000);

        // When
        log.handle(new StreamClosed(1, incarnation(1)));
        var probe = (ControllerEffect.Probe) log.effects.getLast();
        log.handle(new ProbeFinished(probe.probeId(), 1, true));

        // Then
        for (int batch = 0; batch < 3; batch++) {
            assertThat(log.proposed).hasSize(1);
            log.commit();
        }
        assertThat(log.proposed).isEmpty();
        assertThat(log.image.topics().all())
                .allSatisfy(
                        topic ->
                                assertThat(topic.partitions()).allMatch(p -> p.leader().isEmpty()));
    }

    private static dev.weir.metadata.record.PartitionState partition(ControllerHarness log) {
        return log.image.topics().topic("orders").orElseThrow().partitions().getFirst();
    }

    private static Code code(ControllerHarness log, long commandId) {
        return ((Rejected) log.reply(commandId).orElseThrow()).rejection().code();
    }

    private static void assertOnlyActivationIsProposed(ControllerHarness log, long activationId) {
        assertThat(log.proposed).hasSize(1);
        var activated = (ControllerActivated) log.proposed.element().records().getFirst();
        assertThat(activated.term()).isEqualTo(1);
        assertThat(activated.activationId()).isEqualTo(activationId);
    }
}
