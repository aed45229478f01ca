// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.core.CommandOutcome.Committed;
import dev.weir.metadata.controller.core.CommandOutcome.Rejected;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.controller.core.ControllerEffect.Identify;
import dev.weir.metadata.controller.core.ControllerEffect.RegistrationRejected;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/// Tests that the controller rejects a node that duplicates the ID or address of a running node,
/// and admits restarted nodes.
class DuplicateRegistrationGuardTest {

    private static final long TICK_MS = ControllerSettings.DEFAULT.tickMs();
    private static final long SESSION_MS = ControllerSettings.DEFAULT.sessionTimeoutMs();
    private static final long TAKEOVER_MS =
            DuplicateRegistrationGuard.TAKEOVER_SESSIONS * SESSION_MS;
    private static final UUID NEW = new UUID(300, 1);
    private static final IdentityProbeResult ORIGINAL =
            new IdentityProbeResult.Broker(incarnation(1));
    private static final IdentityProbeResult NEWCOMER = new IdentityProbeResult.Broker(NEW);
    private static final IdentityProbeResult UNKNOWN = new IdentityProbeResult.Unknown();
    private static final RegisterBroker RESTART =
            ControllerFixtures.register(1, NEW, 1, true, directory(1));
    private static final RegisterBroker ELSEWHERE =
            register(1, "other:9400", "other:9402", directory(9));

    private final ControllerHarness log = ControllerHarness.withBroker();

    @Test
    void rejectsNewDiskWithTheIdOfARunningNode() {
        var before = log.image;

        var rejection = rejection(attempt(ELSEWHERE, ORIGINAL));

        assertThat(rejection.code()).isEqualTo(Code.DUPLICATE_NODE_ID);
        assertThat(rejection.message())
                .contains("node.id=1", "node1:9402", "other:9402", "a different data directory");
        assertThat(log.effects).contains(new RegistrationRejected(1, rejection));
        assertThat(log.image).isSameAs(before);
    }

    @Test
    void rejectsCloneWithTheSameAddressesRightAfterAControllerChange() {
        changeController();

        var rejection = rejection(attempt(RESTART, ORIGINAL));

        assertThat(rejection.code()).isEqualTo(Code.DUPLICATE_NODE_ID);
        assertThat(rejection.message()).contains("a copy of that node's data directory");
    }

    @Test
    void rejectsDuplicateOfAFencedNodeThatStillResponds() {
        advance(2 * TAKEOVER_MS);

        assertThat(rejection(attempt(ELSEWHERE, ORIGINAL)).code())
                .isEqualTo(Code.DUPLICATE_NODE_ID);
        assertThat(rejection(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.BUSY);
    }

    @Test
    void admitsRestartWithoutAProbeAfterThePortRefusedAConnection() {
        log.handle(new ControllerEvent.StreamClosed(1, incarnation(1)));
        var probe = last(ControllerEffect.Probe.class);
        log.handle(new ControllerEvent.ProbeFinished(probe.probeId(), 1, true));

        long id = log.submit(RESTART);
        log.commitAll();

        assertThat(log.reply(id)).containsInstanceOf(Committed.class);
    }

    /// A node restarts before its previous session has expired (KAFKA-19047, KAFKA-19130).
    @Test
    void admitsRestartAtOnceWhenANewControllerFindsItAtTheOldAddress() {
        changeController();

        assertThat(attempt(RESTART, NEWCOMER)).isInstanceOf(Committed.class);
    }

    @Test
    void delaysRestartWhileTheDeadProcessStillHasASession() {
        assertThat(rejection(attempt(RESTART, NEWCOMER)).code()).isEqualTo(Code.BUSY);

        advance(SESSION_MS + 2 * TICK_MS);

        assertThat(attempt(RESTART, NEWCOMER)).isInstanceOf(Committed.class);
    }

    @Test
    void protectsPartitionedNodeUntilTheTakeoverDelayHasPassed() {
        advance(TAKEOVER_MS);
        assertThat(log.image.brokers().broker(1).orElseThrow().isFenced()).isTrue();
        assertThat(rejection(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.BUSY);

        advance(SESSION_MS + 2 * TICK_MS);

        assertThat(attempt(ELSEWHERE, UNKNOWN)).isInstanceOf(Committed.class);
    }

    @Test
    void doesNotCountAControllerPauseTowardsTheTakeoverDelay() {
        advance(2 * SESSION_MS);

        log.tick(10 * TAKEOVER_MS);

        assertThat(rejection(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.BUSY);
    }

    @Test
    void rejectsDuplicateOfANodeThatSendsHeartbeatsButCannotBeProbed() {
        assertThat(rejection(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.BUSY);

        for (long ms = 0; ms <= TAKEOVER_MS; ms += TICK_MS) {
            log.handle(
                    new ControllerEvent.HeartbeatReceived(1, incarnation(1), Heartbeat.of(0, 0)));
            log.tick(TICK_MS);
        }

        assertThat(rejection(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.DUPLICATE_NODE_ID);
    }

    @Test
    void doesNotRejectRestartBecauseOfALongSessionWithoutHeartbeats() {
        var guard = new DuplicateRegistrationGuard(ControllerSettings.DEFAULT);
        var brokers = log.image.brokers();
        var live = Set.of(1);
        var received = new ControllerEvent.CommandReceived(1, RESTART);
        var probe = (Identify) guard.intercept(received, brokers, live).orElseThrow();

        for (long ms = 0; ms <= 2 * TAKEOVER_MS; ms += TICK_MS) {
            guard.tick(brokers, live);
        }

        assertThat(guard.onProbeFinished(probe.probeId(), NEWCOMER, brokers, live))
                .containsInstanceOf(DuplicateRegistrationGuard.Verdict.Retry.class);
    }

    @Test
    void rejectsAddressOfARunningNodeAndNamesTheSetting() {
        var client =
                rejection(attempt(register(2, "NODE1:9400", "b:9402", directory(2)), ORIGINAL));
        var internal =
                rejection(attempt(register(2, "b:9400", "node1:9402", directory(2)), ORIGINAL));

        assertThat(client.code()).isEqualTo(Code.DUPLICATE_ADDRESS);
        assertThat(client.message()).startsWith("advertised.address=NODE1:9400").contains("node 1");
        assertThat(internal.message()).startsWith("internal.advertised.address=node1:9402");
    }

    @Test
    void admitsNodeThatInheritsTheAddressesOfAStoppedNode() {
        changeController();

        assertThat(attempt(register(2, "node1:9400", "node1:9402", directory(2)), NEWCOMER))
                .isInstanceOf(Committed.class);
    }

    @Test
    void redirectsWaitingRegistrationWhenLeadershipIsLost() {
        long id = log.submit(ELSEWHERE);

        log.handle(new ControllerEvent.LostLeadership());
        log.handle(new ControllerEvent.IdentifyFinished(last(Identify.class).probeId(), ORIGINAL));

        assertThat(log.reply(id)).containsInstanceOf(CommandOutcome.NotController.class);
    }

    private CommandOutcome attempt(RegisterBroker command, IdentityProbeResult probeResult) {
        long id = log.submit(command);
        assertThat(log.reply(id)).isEmpty();
        assertThat(log.proposed).isEmpty();
        var probe = last(Identify.class);
        assertThat(probe.endpoint()).isEqualTo(new Endpoint("node1", 9402));
        log.handle(new ControllerEvent.IdentifyFinished(probe.probeId(), probeResult));
        log.commitAll();
        return log.reply(id).orElseThrow();
    }

    private void changeController() {
        log.handle(new ControllerEvent.BecameLeader(++log.term, log.image));
        log.commitAll();
    }

    private void advance(long ms) {
        log.advance(ms);
        log.commitAll();
    }

    private <T> T last(Class<T> type) {
        return log.effects.stream().filter(type::isInstance).map(type::cast).toList().getLast();
    }

    private static CommandRejection rejection(CommandOutcome outcome) {
        assertThat(outcome).isInstanceOf(Rejected.class);
        return ((Rejected) outcome).rejection();
    }

    private static RegisterBroker register(
            int nodeId, String client, String internal, UUID directory) {
        return new RegisterBroker(
                nodeId,
                NEW,
                nodeId == 1 ? 1 : 0,
                endpoint(client),
                endpoint(internal),
                Optional.empty(),
                List.of(directory),
                1,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                true,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of());
    }

    private static Endpoint endpoint(String address) {
        var parts = address.split(":", -1);
        return new Endpoint(parts[0], Integer.parseInt(parts[1]));
    }
}
