// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.register;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.controller.core.ControllerCommand.ReportLogEnds;
import dev.weir.metadata.controller.core.ControllerEvent.HeartbeatReceived;
import dev.weir.metadata.controller.core.ControllerEvent.IdentifyFinished;
import dev.weir.metadata.controller.core.ControllerEvent.ProbeFinished;
import dev.weir.metadata.controller.core.ControllerEvent.StreamClosed;
import dev.weir.metadata.controller.core.ControllerEvent.StreamOpened;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Tests leader election after power losses with `durability=replicated`, through the whole
/// controller.
class UncleanRecoveryTest {

    private static final UUID TOPIC = new UUID(8, 8);
    private static final TopicIdPartition P0 = new TopicIdPartition(TOPIC, 0);

    private final ControllerHarness log = ControllerHarness.withBrokers(3);

    UncleanRecoveryTest() {
        var configs = new TreeMap<String, String>();
        configs.put("durability", "replicated");
        log.submit(
                new ControllerCommand.CreateTopic(
                        TOPIC,
                        "orders",
                        OptionalInt.of(1),
                        OptionalInt.of(3),
                        configs,
                        false,
                        false));
        log.commitAll();
    }

    @Test
    void clearsRecoveringOnceNewLeaderIsConfirmed() {
        // Given: leader 1 loses power, and another ISR member takes over.
        var next = restartUncleanly(1);
        assertThat(partition().recovering()).containsExactly(1);
        var leader = partition().leader().getAsInt();
        assertThat(leader).isNotEqualTo(1);

        // When: the new leader sends a heartbeat with a metadata offset from before its election.
        heartbeat(leader, 1);

        // Then
        assertThat(partition().recovering()).containsExactly(1);
        heartbeat(leader, log.image.offset());
        assertThat(partition().recovering()).isEmpty();
        assertThat(partition().leader()).hasValue(leader);
        assertThat(log.image.brokers().broker(1).orElseThrow().incarnation()).isEqualTo(next);
    }

    @Test
    void electsLongestLogAfterAllReplicasLosePower() {
        // Given: all nodes restart before any new leader sends a heartbeat.
        var incarnations = List.of(restartUncleanly(1), restartUncleanly(2), restartUncleanly(3));
        assertThat(partition().isr()).isEmpty();
        assertThat(partition().elr()).isEmpty();
        assertThat(partition().recovering()).containsExactlyInAnyOrder(1, 2, 3);
        for (var node = 1; node <= 3; node++) {
            log.handle(new StreamOpened(node, incarnations.get(node - 1)));
        }
        log.commitAll();
        assertThat(partition().leader()).isEmpty();

        // When
        report(1, incarnations.get(0), new LogEnd(3, 10));
        report(3, incarnations.get(2), new LogEnd(2, 99));
        assertThat(partition().leader()).as("node 2 has not reported").isEmpty();
        report(2, incarnations.get(1), new LogEnd(3, 11));

        // Then
        assertThat(partition().leader()).hasValue(2);
        assertThat(partition().isr()).containsExactly(2);
        assertThat(partition().recovering()).isEmpty();
    }

    private UUID restartUncleanly(int node) {
        log.handle(new StreamClosed(node, incarnation(node)));
        var probe = lastEffect(ControllerEffect.Probe.class);
        var next = new UUID(500, node);
        var number =
                log.image.brokers().broker(node).orElseThrow().registration().registrationNumber();
        log.submit(register(node, next, number, false, directory(node)));
        var identify = lastEffect(ControllerEffect.Identify.class);
        log.handle(new IdentifyFinished(identify.probeId(), new IdentityProbeResult.Broker(next)));
        log.commitAll();
        log.handle(new ProbeFinished(probe.probeId(), node, true));
        log.commitAll();
        return next;
    }

    private <T> T lastEffect(Class<T> type) {
        return log.effects.stream().filter(type::isInstance).map(type::cast).toList().getLast();
    }

    private void heartbeat(int node, long offset) {
        log.handle(new HeartbeatReceived(node, incarnation(node), Heartbeat.of(offset, 0)));
        log.commitAll();
    }

    private void report(int node, UUID incarnation, LogEnd end) {
        var ends = new TreeMap<TopicIdPartition, LogEnd>();
        ends.put(P0, end);
        log.submit(new ReportLogEnds(node, incarnation, ends));
        log.commitAll();
    }

    private PartitionState partition() {
        return log.image.topics().partition(P0).orElseThrow();
    }
}
