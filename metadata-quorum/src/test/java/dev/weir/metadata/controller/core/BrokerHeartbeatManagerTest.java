// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.ControllerEvent.HeartbeatReceived;
import dev.weir.metadata.controller.core.ControllerEvent.ProbeFinished;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.TopicsImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests session expiry, probing and the detection of brokers that are unfit to lead, using a
/// manual clock.
class BrokerHeartbeatManagerTest {

    private static final BrokersImage BROKERS = ControllerFixtures.live(3).brokers();
    private static final long TIMEOUT = ControllerSettings.DEFAULT.sessionTimeoutMs();
    private static final long TICK = ControllerSettings.DEFAULT.tickMs();

    private final BrokerHeartbeatManager sessions =
            new BrokerHeartbeatManager(ControllerSettings.DEFAULT);
    private TopicsImage topics = TopicsImage.EMPTY;
    private long nowMs = 10_000;

    BrokerHeartbeatManagerTest() {
        sessions.start(nowMs);
    }

    @Test
    void streamOfRegisteredIncarnationMakesBrokerLive() {
        open(1);
        sessions.onStreamOpened(2, new UUID(0, 0), nowMs);

        assertThat(sessions.liveBrokers(BROKERS)).containsExactly(1);
    }

    @Test
    void sessionExpiresWithoutHeartbeats() {
        // Given
        open(1);
        open(2);

        // When
        advance(TIMEOUT - TICK);
        heartbeat(2, 0, 0);
        advance(2 * TICK);

        // Then
        assertThat(sessions.expiredBrokers(BROKERS)).containsExactly(1);
        assertThat(sessions.liveBrokers(BROKERS)).containsExactly(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void expiresOnlyTheUnresponsiveBroker(int unresponsive) {
        // Given
        open(1);
        open(2);
        open(3);

        // When
        advance(TIMEOUT - TICK);
        IntStream.of(1, 2, 3)
                .filter(node -> node != unresponsive)
                .forEach(node -> heartbeat(node, 0, 0));
        advance(2 * TICK);

        // Then
        assertThat(sessions.expiredBrokers(BROKERS)).containsExactly(unresponsive);
    }

    @ParameterizedTest
    @CsvSource({"500, 2000", "4500, 6000", "10000, 9000"})
    void sessionTimeoutGrowsWithTheReplicasOfTheBroker(int replicas, long timeoutMs) {
        // Given that only broker 1 has replicas
        var topic = ControllerFixtures.TOPIC;
        var state = ControllerFixtures.partition(1, List.of(1), List.of());
        var records = new ArrayList<MetadataRecord>(List.of(new TopicCreated(topic, "orders")));
        IntStream.range(0, replicas)
                .forEach(i -> records.add(new PartitionCreated(topic, i, state)));
        topics = ControllerFixtures.live(3).with(records).topics();
        open(1);
        open(2);

        // When it pauses twice
        advance(timeoutMs - TICK);
        assertThat(heartbeat(1, 0, 0)).as("opens a new session").isFalse();
        assertThat(heartbeat(2, 0, 0)).as("opens a new session").isEqualTo(timeoutMs > TIMEOUT);
        advance(timeoutMs - TICK);

        // Then
        assertThat(sessions.liveBrokers(BROKERS)).contains(1);
        advance(2 * TICK);
        assertThat(sessions.expiredBrokers(BROKERS)).contains(1);
    }

    @Test
    void heartbeatAfterExpiryOpensNewSession() {
        // Given
        open(1);
        advance(TIMEOUT + TICK);

        // When
        var isNew = heartbeat(1, 0, 0);

        // Then
        assertThat(isNew).isTrue();
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
        assertThat(sessions.liveBrokers(BROKERS)).containsExactly(1);
    }

    @Test
    void brokerIsUnfitOnlyIfFarSlowerThanTheFastestOther() {
        IntStream.of(1, 2, 3).forEach(node -> heartbeat(node, 0, 1_400));
        IntStream.of(1, 2, 3).forEach(node -> heartbeat(node, 0, 3_000));
        heartbeat(2, 0, 0);
        heartbeat(1, 0, 3_500);
        assertThat(sessions.unfitBrokers(BROKERS)).isEmpty();

        assertThat(heartbeat(1, 0, 12_001)).isTrue();
        assertThat(sessions.unfitBrokers(BROKERS)).containsExactly(1);
    }

    @Test
    void repeatedPausesOfTheControllerExtendTheSessionTimeout() {
        for (int i = 0; i < 3; i++) {
            nowMs += 1_000;
            advance(TICK);
        }
        open(1);

        advance(2 * TIMEOUT);
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
        advance(TIMEOUT);
        assertThat(sessions.expiredBrokers(BROKERS)).containsExactly(1);
    }

    @Test
    void lateTickExtendsEverySession() {
        // Given
        open(1);
        advance(TIMEOUT - 5 * TICK);

        // When: the controller pauses for much longer than the timeout.
        nowMs += 10 * TIMEOUT;
        sessions.tick(BROKERS, topics, nowMs);

        // Then
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
        advance(3 * TICK);
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
        advance(3 * TICK);
        assertThat(sessions.expiredBrokers(BROKERS)).containsExactly(1);
    }

    @Test
    void lateTickExtendsDeadlineOfDisconnectedBrokers() {
        // Given
        open(1);
        close(1);

        // When
        nowMs += 10 * TIMEOUT;
        sessions.tick(BROKERS, topics, nowMs);

        // Then
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
    }

    @Test
    void refusedProbeEndsSessionImmediately() {
        // Given
        open(1);

        // When
        var probe = close(1);

        // Then
        assertThat(probe.incarnation()).isEqualTo(incarnation(1));
        assertThat(sessions.liveBrokers(BROKERS)).isEmpty();
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
        sessions.onProbeFinished(new ProbeFinished(probe.probeId(), 1, true));
        assertThat(sessions.expiredBrokers(BROKERS)).containsExactly(1);
    }

    @Test
    void reachableBrokerHasSessionTimeoutToReconnect() {
        // Given
        open(1);
        var probe = close(1);
        sessions.onProbeFinished(new ProbeFinished(probe.probeId(), 1, false));

        // When, Then
        advance(TIMEOUT);
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
        advance(TICK);
        assertThat(sessions.expiredBrokers(BROKERS)).containsExactly(1);
    }

    @Test
    void ignoresProbeResultAfterReconnect() {
        // Given
        open(1);
        var first = close(1);
        open(1);

        // When
        sessions.onProbeFinished(new ProbeFinished(first.probeId(), 1, true));

        // Then
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
        close(1);
        sessions.onProbeFinished(new ProbeFinished(first.probeId(), 1, true));
        assertThat(sessions.expiredBrokers(BROKERS))
                .as("the probe belongs to an earlier disconnect")
                .isEmpty();
    }

    @Test
    void staleIncarnationStreamDoesNotKeepSessionAlive() {
        // Given
        open(1);
        sessions.onStreamOpened(1, new UUID(0, 0), nowMs);
        advance(TIMEOUT - TICK);
        assertThat(heartbeat(1, 0, 0)).isFalse();
        close(1);

        // When: first the stale incarnation times out, and later the registered one.
        advance(2 * TICK);
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
        advance(TIMEOUT);

        // Then
        assertThat(sessions.expiredBrokers(BROKERS)).containsExactly(1);
    }

    @Test
    void brokerIsLiveUntilLastStreamCloses() {
        // Given
        open(1);
        open(1);

        // When, Then
        assertThat(sessions.onStreamClosed(1, incarnation(1), BROKERS, nowMs)).isEmpty();
        assertThat(sessions.liveBrokers(BROKERS)).containsExactly(1);
        assertThat(sessions.onStreamClosed(1, incarnation(1), BROKERS, nowMs)).isPresent();
        assertThat(sessions.liveBrokers(BROKERS)).isEmpty();
    }

    @Test
    void newControllerProbesUnfencedBrokersWithoutStream() {
        // Given
        open(1);
        var brokers = ControllerFixtures.live(3).with(List.of(new BrokerFenced(3, 3))).brokers();

        // When
        var probes = sessions.probeUnknown(brokers, nowMs);

        // Then
        assertThat(probes).hasSize(1);
        assertThat(((ControllerEffect.Probe) probes.getFirst()).nodeId()).isEqualTo(2);
        assertThat(sessions.probeUnknown(brokers, nowMs)).as("once").isEmpty();
    }

    @Test
    void unreliableClockMakesBrokerUnfitToLead() {
        heartbeat(1, 5, 0);
        var unreliableClock = new Heartbeat(5, 0, true, 0, GcPressure.NORMAL);

        assertThat(
                        sessions.onHeartbeat(
                                new HeartbeatReceived(1, incarnation(1), unreliableClock),
                                BROKERS,
                                nowMs))
                .as("triggers elections")
                .isTrue();
        assertThat(sessions.unfitBrokers(BROKERS)).containsExactly(1);
        heartbeat(1, 5, 0);
        assertThat(sessions.unfitBrokers(BROKERS)).isEmpty();
    }

    /// A broker runs full garbage collections in an endless loop (camunda#4664).
    @Test
    void demotesGcOverloadedBrokerUntilItRecovers() {
        heartbeat(2, GcPressure.NORMAL);
        heartbeat(1, GcPressure.NORMAL);

        assertThat(heartbeat(1, GcPressure.OVERLOADED)).as("triggers elections").isTrue();
        assertThat(sessions.unfitBrokers(BROKERS)).containsExactly(1);
        assertThat(sessions.successorsOf(1, BROKERS)).containsExactly(2);
        assertThat(sessions.successorsOf(2, BROKERS)).isEmpty();

        assertThat(heartbeat(1, GcPressure.NORMAL)).isTrue();
        assertThat(sessions.unfitBrokers(BROKERS)).isEmpty();
        assertThat(sessions.successorsOf(1, BROKERS)).isEmpty();
    }

    @Test
    void keepsGcOverloadedBrokerWhileNoOtherIsKnownToBeHealthy() {
        heartbeat(1, GcPressure.OVERLOADED);
        open(2);
        heartbeat(1, GcPressure.OVERLOADED);
        heartbeat(2, GcPressure.ELEVATED);
        heartbeat(1, GcPressure.OVERLOADED);
        heartbeat(2, GcPressure.OVERLOADED);

        assertThat(sessions.unfitBrokers(BROKERS)).isEmpty();
        assertThat(sessions.successorsOf(1, BROKERS)).isEmpty();
    }

    @Test
    void keepsBrokerDemotedWhenItsSuccessorComesUnderPressure() {
        heartbeat(2, GcPressure.NORMAL);
        heartbeat(1, GcPressure.OVERLOADED);

        heartbeat(2, GcPressure.ELEVATED);

        assertThat(heartbeat(1, GcPressure.OVERLOADED)).isFalse();
        assertThat(sessions.unfitBrokers(BROKERS)).containsExactly(1);
        assertThat(sessions.successorsOf(1, BROKERS)).isEmpty();
    }

    @Test
    void networkStallEndsSessionUntilBrokerRecovers() {
        open(1);
        open(2);
        var stalled =
                new HeartbeatReceived(
                        1, incarnation(1), new Heartbeat(5, 0, false, TIMEOUT, GcPressure.NORMAL));

        sessions.onHeartbeat(stalled, BROKERS, nowMs);
        nowMs += TICK;
        assertThat(sessions.tick(BROKERS, topics, nowMs)).hasSize(1);
        assertThat(sessions.expiredBrokers(BROKERS)).containsExactly(1);

        sessions.onHeartbeat(stalled, BROKERS, nowMs);
        nowMs += TICK;
        assertThat(sessions.tick(BROKERS, topics, nowMs)).as("once").isEmpty();
        assertThat(sessions.liveBrokers(BROKERS)).containsExactly(2);

        assertThat(heartbeat(1, 5, 0)).isTrue();
        assertThat(sessions.expiredBrokers(BROKERS)).isEmpty();
        assertThat(sessions.liveBrokers(BROKERS)).containsExactly(1, 2);
    }

    @Test
    void workOlderThanTimeoutMakesBrokerUnfitToLead() {
        // Given
        open(1);

        // When, Then
        assertThat(heartbeat(1, 0, TIMEOUT)).isFalse();
        assertThat(sessions.unfitBrokers(BROKERS)).isEmpty();
        assertThat(heartbeat(1, 0, TIMEOUT + 1)).isTrue();
        assertThat(sessions.unfitBrokers(BROKERS)).containsExactly(1);
        assertThat(heartbeat(1, 0, 0)).isTrue();
        assertThat(sessions.unfitBrokers(BROKERS)).isEmpty();
    }

    private void open(int nodeId) {
        sessions.onStreamOpened(nodeId, incarnation(nodeId), nowMs);
    }

    private ControllerEffect.Probe close(int nodeId) {
        var probe = sessions.onStreamClosed(nodeId, incarnation(nodeId), BROKERS, nowMs);
        return (ControllerEffect.Probe) probe.orElseThrow();
    }

    private boolean heartbeat(int nodeId, GcPressure pressure) {
        var heartbeat = new Heartbeat(5, 0, false, 0, pressure);
        return sessions.onHeartbeat(
                new HeartbeatReceived(nodeId, incarnation(nodeId), heartbeat), BROKERS, nowMs);
    }

    private boolean heartbeat(int nodeId, long offset, long oldestWorkMs) {
        return sessions.onHeartbeat(
                new HeartbeatReceived(
                        nodeId, incarnation(nodeId), Heartbeat.of(offset, oldestWorkMs)),
                BROKERS,
                nowMs);
    }

    private void advance(long ms) {
        for (var passed = 0L; passed < ms; passed += TICK) {
            nowMs += TICK;
            sessions.tick(BROKERS, topics, nowMs);
        }
    }
}
