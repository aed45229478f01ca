// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.TOPIC;
import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.core.CommandOutcome.Committed;
import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests controller commands that produce more records than fit in one metadata batch. To make the
/// output as large as possible, the brokers have the highest possible node ids and host the maximum
/// number of replicas. An oversized batch fails the test when the test harness decodes it.
class LargeDecisionTest {

    private static final int NODE = Integer.MAX_VALUE;
    private static final UUID NEXT = new UUID(300, 1);

    private final ControllerHarness log = ControllerHarness.active();
    private List<Integer> nodes;

    @Test
    void registrationWithATornJournalComesAfterAllItsPartitionChanges() {
        start(5);

        long command = register();

        assertThat(log.proposed).hasSizeGreaterThan(2);
        while (!isRegistered()) {
            assertThat(log.reply(command)).isEmpty();
            log.commit();
        }
        assertThat(log.reply(command)).containsInstanceOf(Committed.class);
        assertThat(partitions()).allMatch(LargeDecisionTest::distrustsNode);
    }

    @Test
    @Tag("long")
    void registrationThatAFailoverHasInterruptedIsCompletedByItsRetry() {
        start(5);
        register();
        log.commit();
        log.proposed.clear();
        becomeLeader();
        assertThat(isRegistered()).isFalse();
        assertThat(partitions().stream().filter(LargeDecisionTest::distrustsNode).count())
                .isBetween(1L, partitions().size() - 1L);

        long retry = register();
        log.commitAll();

        assertThat(log.reply(retry)).containsInstanceOf(Committed.class);
        assertThat(isRegistered()).isTrue();
        assertThat(partitions()).allMatch(LargeDecisionTest::distrustsNode);
    }

    /// The command and the maintenance after it each change 4,000 partitions at a time.
    @Test
    @Tag("long")
    void directoryFailureSucceedsWithAHighReplicationFactor() {
        start(20);

        long command =
                log.submit(
                        new ControllerCommand.ReportFailedDirectory(
                                NODE, incarnation(NODE), directory(NODE)));
        log.commitAll();

        assertThat(log.reply(command)).containsInstanceOf(Committed.class);
        assertThat(partitions()).allMatch(LargeDecisionTest::distrustsNode);
    }

    @Test
    void topicThatExceedsABatchIsCompressedAndCreatedAtOnce() {
        start(20, 1);

        long command = log.submit(ControllerFixtures.createTopic("wide", 2_000, 19));

        assertThat(log.proposed).hasSize(1);
        log.commit();
        assertThat(log.reply(command)).containsInstanceOf(Committed.class);
        assertThat(log.image.topics().topic("wide").orElseThrow().partitions()).hasSize(2_000);
    }

    private void start(int replicationFactor) {
        start(replicationFactor, ControllerSettings.DEFAULT.maxReplicasPerBroker());
    }

    private void start(int replicationFactor, int partitionCount) {
        nodes = IntStream.range(0, replicationFactor).mapToObj(i -> NODE - i).toList();
        var records = new ArrayList<MetadataRecord>();
        for (int i = 0; i < nodes.size(); i++) {
            int node = nodes.get(i);
            records.add(
                    new BrokerRegistered(
                            ControllerFixtures.registration(node, i + 1, Optional.empty())));
            records.add(new BrokerUnfenced(node, i + 1));
        }
        var state =
                PartitionState.builder(
                                nodes, nodes.stream().map(ControllerFixtures::directory).toList())
                        .isr(nodes)
                        .leader(OptionalInt.of(NODE))
                        .leaderEpoch(1 << 30)
                        .partitionEpoch(1 << 30)
                        .build();
        records.add(new TopicCreated(TOPIC, "orders"));
        for (int partition = 0; partition < partitionCount; partition++) {
            records.add(new PartitionCreated(TOPIC, partition, state));
        }
        log.image = log.image.with(records);
        becomeLeader();
    }

    /// The process of [#NODE] has ended, which the controller has not noticed yet.
    private void becomeLeader() {
        log.handle(new ControllerEvent.BecameLeader(++log.term, log.image));
        for (int node : nodes.subList(1, nodes.size())) {
            log.handle(new ControllerEvent.StreamOpened(node, incarnation(node)));
        }
        log.commitAll();
    }

    /// Submits the registration, and reports that the previous process no longer listens.
    private long register() {
        long command = log.submit(registerWithTornJournal());
        if (log.effects.getLast() instanceof ControllerEffect.Identify(var probeId, _)) {
            log.handle(
                    new ControllerEvent.IdentifyFinished(probeId, new IdentityProbeResult.None()));
        }
        return command;
    }

    private static RegisterBroker registerWithTornJournal() {
        var directories = List.of(directory(NODE));
        return new RegisterBroker(
                NODE,
                NEXT,
                1,
                new Endpoint("node" + NODE, 9400),
                new Endpoint("node" + NODE, 9402),
                Optional.empty(),
                directories,
                1,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                false,
                List.of(),
                List.of(incarnation(NODE)),
                List.of(),
                List.of(),
                directories);
    }

    private boolean isRegistered() {
        return log.image.brokers().broker(NODE).orElseThrow().incarnation().equals(NEXT);
    }

    private List<PartitionState> partitions() {
        return log.image.topics().topic("orders").orElseThrow().partitions();
    }

    private static boolean distrustsNode(PartitionState state) {
        return !state.isr().contains(NODE)
                && (!state.elr().contains(NODE) || state.tornTails().contains(NODE));
    }
}
