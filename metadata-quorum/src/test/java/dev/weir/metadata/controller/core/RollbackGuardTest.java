// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.createTopic;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests the safeguards of a controller whose metadata may have been restored from an older copy:
/// it stops if other nodes report newer metadata, and skips ahead in its epochs if it cannot ask
/// them all.
///
/// In the tests, `copy` is the older metadata, and `lost` is the newer metadata that the restore
/// discarded. The test topic has replicas on all five nodes.
class RollbackGuardTest {
    private static final List<Integer> SOLE = List.of(1);
    private static final List<Integer> THREE = List.of(1, 2, 3);

    private ClusterImage copy;
    private ClusterImage lost;
    private ControllerHarness log;
    private List<Integer> voters;

    @BeforeEach
    void copyAndContinue() {
        var original = ControllerHarness.withBrokers(5);
        original.submit(createTopic("orders", 1, 5));
        original.commitAll();
        copy = original.image;
        original.submit(new ControllerCommand.AllocateProducerIds(2, incarnation(2)));
        original.advance(3 * ControllerSettings.DEFAULT.sessionTimeoutMs());
        original.commitAll();
        lost = original.image;
    }

    @Test
    void soleVoterDecidesNothingUntilAllObserversConfirmAndThenSkipsNothing() {
        start(copy, SOLE, true);
        long query = query();
        IntStream.of(2, 3, 4).forEach(node -> call(node, copy));
        assertThat(log.reply(query)).isEmpty();

        call(5, copy);

        assertThat(log.reply(query)).isPresent();
        assertThat(partition(log.image)).isEqualTo(partition(copy));
        assertThat(log.image.nextProducerId()).isEqualTo(copy.nextProducerId());
    }

    @Test
    void soleVoterSkipsEpochsAsSoonAsTheMissingObserverIsKnownToBeDown() {
        start(copy, SOLE, true);
        long query = query();
        IntStream.of(2, 3, 4).forEach(node -> call(node, copy));

        for (var effect : List.copyOf(log.effects)) {
            if (effect instanceof ControllerEffect.Probe probe && probe.nodeId() == 5) {
                log.handle(new ControllerEvent.ProbeFinished(probe.probeId(), 5, true));
            }
        }
        assertThat(log.reply(query)).as("before the skip is applied").isEmpty();
        log.commitAll();

        assertThat(log.reply(query)).isPresent();
        assertSkipped();
    }

    @Test
    void observerThatOnlySendsHeartbeatsDelaysASoleVoterForOneSessionTimeout() {
        start(copy, SOLE, true);
        long query = query();

        for (int i = 0; i < 8; i++) {
            log.handle(new ControllerEvent.StreamOpened(5, incarnation(5)));
            log.tick(ControllerSettings.DEFAULT.sessionTimeoutMs() / 8);
        }
        log.commitAll();

        assertThat(log.reply(query)).isPresent();
        assertSkipped();
    }

    @Test
    void skipIsRepeatedIfItsProposalFails() {
        start(copy, THREE, true, false);
        var batch = log.proposed.remove();

        log.handle(new ControllerEvent.ProposalFailed(batch.activationId(), batch.seq(), "lost"));
        log.tick(ControllerSettings.DEFAULT.reactivateDelayMs());
        log.commitAll();

        assertSkipped();
    }

    @Test
    void startsFromOneCopySkipDifferentDistances() {
        var epochs =
                IntStream.range(0, 5)
                        .map(
                                _ -> {
                                    start(copy, THREE, true);
                                    return partition(log.image).leaderEpoch();
                                });

        assertThat(epochs.distinct().count()).isGreaterThan(1);
    }

    @Test
    void failoverNeitherWaitsNorSkips() {
        start(copy, THREE, false);

        assertThat(log.reply(query())).isPresent();
        assertThat(partition(log.image)).isEqualTo(partition(copy));
    }

    @Test
    void oneObserverStopsASoleVoterBeforeItChangesAnything() {
        start(copy, SOLE, true);
        long query = query();

        call(2, lost);
        log.advance(3 * ControllerSettings.DEFAULT.sessionTimeoutMs());

        assertThat(log.controller.rollbackWitnesses()).containsExactly(2);
        assertThat(log.proposed).isEmpty();
        assertThat(log.reply(query)).isEmpty();
    }

    @Test
    void laterTimelineStopsOnlyASoleVoter() {
        var position = lost.position().orElseThrow();
        var later = new TimelinePosition(position.formationId(), UUID.randomUUID(), 1_000);
        for (var quorum : List.of(SOLE, THREE)) {
            start(copy, quorum, false);

            call(4, later);
            call(5, later);

            assertThat(log.controller.rollbackWitnesses()).hasSize(quorum.equals(SOLE) ? 1 : 0);
        }
    }

    @Test
    void threeVotersStopOnlyForTwoRegisteredObserversThatHaveCalledRecently() {
        start(copy, THREE, true);
        assertSkipped();

        call(4, lost);
        call(9, lost);
        assertThat(log.reply(query())).isPresent();
        log.nowMs += RollbackGuard.PROOF_VALID_MS;
        call(5, lost);
        assertThat(log.controller.rollbackWitnesses()).isEmpty();
        call(4, lost);

        assertThat(log.controller.rollbackWitnesses()).containsExactly(4, 5);
        assertThat(log.reply(query())).isEmpty();
    }

    @Test
    void changeThatTheControllerHasNotSeenAppliedYetIsNoRollback() {
        start(copy, SOLE, false);
        var own = log.image.position().orElseThrow();

        call(2, new TimelinePosition(own.formationId(), own.timelineId(), own.offset() + 1));

        assertThat(log.controller.rollbackWitnesses()).isEmpty();
    }

    @Test
    void recoveryAfterARollbackAcceptsTheObserversAndComparesAllLogs() {
        start(RecoveredImage.afterRollback(copy, UUID.randomUUID()), SOLE, true);

        call(2, lost);

        assertThat(log.controller.rollbackWitnesses()).isEmpty();
        assertThat(log.reply(query())).isPresent();
        assertThat(partition(log.image).isr()).isEmpty();
        assertThat(partition(log.image).recovering()).hasSize(5);
    }

    private void start(ClusterImage image, List<Integer> voterIds, boolean isColdStart) {
        start(image, voterIds, isColdStart, true);
    }

    private void start(
            ClusterImage image, List<Integer> voterIds, boolean isColdStart, boolean commitsAll) {
        voters = voterIds;
        log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.image = image;
        log.index = image.offset();
        log.handle(new ControllerEvent.BecameLeader(++log.term, image));
        log.handle(new ControllerEvent.Elected(voterIds, isColdStart));
        log.commit();
        if (commitsAll) {
            log.commitAll();
        }
    }

    private void call(int nodeId, ClusterImage applied) {
        call(nodeId, applied.position().orElseThrow());
    }

    private void call(int nodeId, TimelinePosition position) {
        log.handle(new ControllerEvent.ObserverCalled(nodeId, Optional.of(position), voters));
    }

    private long query() {
        return log.submit(new ControllerCommand.GetRegistration(1));
    }

    private void assertSkipped() {
        assertThat(partition(log.image).leaderEpoch())
                .isGreaterThanOrEqualTo(partition(copy).leaderEpoch() + EpochSkip.MIN_EPOCHS);
        assertThat(log.image.nextProducerId()).isGreaterThan(lost.nextProducerId());
    }

    private static PartitionState partition(ClusterImage image) {
        return image.topics().topic("orders").orElseThrow().partitions().getFirst();
    }
}
