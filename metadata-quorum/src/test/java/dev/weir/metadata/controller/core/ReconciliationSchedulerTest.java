// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ReconciliationScheduler.BACKLOG_DELAY_MS;
import static dev.weir.metadata.controller.core.ReconciliationScheduler.SMALL_BATCH_RECORDS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.TreeSet;

/// Tests the order in which the controller updates the leaders and ISRs of partitions after a
/// broker fails. Recently written partitions must be handled before idle ones.
class ReconciliationSchedulerTest {
    private static final int PARTITIONS = 1_002;

    private final ControllerHarness log = ControllerHarness.withBrokers(3);

    @BeforeEach
    void createPartitions() {
        log.submit(ControllerFixtures.createTopic("t", PARTITIONS, 3));
        log.commitAll();
    }

    @Test
    void writtenPartitionsRecoverFirstAndTheOthersAfterADelay() {
        report(2, 700, 703);
        report(3, 701, 703);

        kill(1);

        assertThat(log.proposed).singleElement().matches(batch -> batch.records().size() == 4);
        log.commitAll();
        assertThat(recovered()).isEqualTo(partitions(700, 703));
        log.tick(BACKLOG_DELAY_MS);
        assertThat(log.proposed)
                .singleElement()
                .matches(batch -> batch.records().size() == SMALL_BATCH_RECORDS);
        log.commitAll();
        assertThat(recovered()).hasSize(PARTITIONS);
    }

    @Test
    void idlePartitionsOfASmallWrittenTopicGetTheirLeadersInTheFirstBatch() {
        var small = ControllerFixtures.createTopic("small", 30, 3);
        log.submit(small);
        log.commitAll();
        log.handle(
                new ControllerEvent.WritesReported(
                        2, List.of(new TopicIdPartition(small.topicId(), 0))));

        kill(1);
        log.commit();

        assertThat(log.image.topics().topic("small").orElseThrow().partitions())
                .noneMatch(state -> state.isLedBy(1));
        assertThat(recovered()).hasSize(10);
    }

    @Test
    void partitionThatIsWrittenLaterOvertakesTheBacklog() {
        report(2, 700, 701);
        kill(1);

        report(2, 700, 702);
        log.commitAll();

        assertThat(recovered()).isEqualTo(partitions(700, 702));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, Heartbeat.MAX_WRITTEN_PARTITIONS})
    void nothingIsDelayedIfTheReportsAreEmptyOrIncomplete(int reported) {
        report(2, 0, reported);

        kill(1);
        log.commitAll();

        assertThat(recovered()).hasSize(PARTITIONS);
    }

    @Test
    void secondFailureRevisitsPartitionsAndCausesNoSecondDelay() {
        report(3, 700, 703);
        kill(1);
        log.commitAll();
        log.tick(BACKLOG_DELAY_MS);

        kill(2);
        log.commitAll();

        assertThat(log.image.topics().counts().inSync().byKey()).containsOnlyKeys(3);
    }

    @Test
    void uncleanElectionInTheBacklogConfirmsTheSuccessorOfTheFailedLeader() {
        report(2, 700, 703);
        kill(1);
        log.commitAll();
        var waiting = log.image.topics().findPartitions(state -> state.isLedBy(1)).getFirst();

        log.submit(
                new ControllerCommand.ElectLeaders(
                        new TreeSet<>(List.of(waiting)), ControllerCommand.ElectionKind.UNCLEAN));
        log.commitAll();

        assertThat(recovered()).contains(waiting);
        var after = log.image.topics().partition(waiting).orElseThrow();
        assertThat(after.uncleanEpoch()).isEqualTo(after.leaderEpoch());
    }

    @Test
    void newControllerCompletesTheBacklog() {
        report(2, 700, 703);
        kill(1);
        log.commitAll();

        log.handle(new ControllerEvent.LostLeadership());
        log.handle(new ControllerEvent.BecameLeader(++log.term, log.image));
        log.handle(new ControllerEvent.StreamOpened(2, incarnation(2)));
        log.handle(new ControllerEvent.WritesReported(2, partitions(700, 703)));
        log.commitAll();

        assertThat(recovered()).hasSize(PARTITIONS);
    }

    private void report(int nodeId, int from, int to) {
        log.handle(
                new ControllerEvent.HeartbeatReceived(
                        nodeId,
                        incarnation(nodeId),
                        new Heartbeat(0, 0, false, 0, GcPressure.NORMAL, partitions(from, to))));
    }

    private void kill(int nodeId) {
        log.handle(new ControllerEvent.StreamClosed(nodeId, incarnation(nodeId)));
        var probe = (ControllerEffect.Probe) log.effects.getLast();
        log.handle(new ControllerEvent.ProbeFinished(probe.probeId(), nodeId, true));
    }

    private List<TopicIdPartition> partitions(int from, int to) {
        return log.image.topics().findPartitions(_ -> true).subList(from, to);
    }

    private List<TopicIdPartition> recovered() {
        return log.image
                .topics()
                .findPartitions(state -> !state.isr().contains(1) && state.leader().isPresent());
    }
}
