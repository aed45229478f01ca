// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.Brokers.directory;
import static dev.weir.metadata.controller.core.Brokers.incarnation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.CommandOutcome.Committed;
import dev.weir.metadata.controller.core.CommandOutcome.Refused;
import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;
import dev.weir.metadata.controller.core.ControllerEffect.Identify;
import dev.weir.metadata.controller.core.ControllerEffect.RegistrationRejected;
import dev.weir.metadata.controller.core.Refusal.Code;
import dev.weir.metadata.name.Endpoint;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

class RegistrationGuardTest {

    private static final long TICK_MS = ControllerSettings.DEFAULT.tickMs();
    private static final long SESSION_MS = ControllerSettings.DEFAULT.sessionTimeoutMs();
    private static final long TAKEOVER_MS = RegistrationGuard.TAKEOVER_SESSIONS * SESSION_MS;
    private static final UUID NEW = new UUID(300, 1);
    private static final EndpointOccupant ORIGINAL = new EndpointOccupant.Broker(incarnation(1));
    private static final EndpointOccupant NEWCOMER = new EndpointOccupant.Broker(NEW);
    private static final EndpointOccupant UNKNOWN = new EndpointOccupant.Unknown();
    private static final RegisterBroker RESTART = Brokers.register(1, NEW, 1, true, directory(1));
    private static final RegisterBroker ELSEWHERE =
            register(1, "other:9400", "other:9402", directory(9));

    private final OneNodeLog log = OneNodeLog.withBroker();

    @Test
    void rejectsNewDiskWithTheIdOfARunningNode() {
        var before = log.image;

        var refusal = refusal(attempt(ELSEWHERE, ORIGINAL));

        assertThat(refusal.code()).isEqualTo(Code.DUPLICATE_NODE_ID);
        assertThat(refusal.message())
                .contains("node.id=1", "node1:9402", "other:9402", "a different data directory");
        assertThat(log.effects).contains(new RegistrationRejected(1, refusal));
        assertThat(log.image).isSameAs(before);
    }

    @Test
    void rejectsCloneWithTheSameAddressesRightAfterAControllerChange() {
        changeController();

        var refusal = refusal(attempt(RESTART, ORIGINAL));

        assertThat(refusal.code()).isEqualTo(Code.DUPLICATE_NODE_ID);
        assertThat(refusal.message()).contains("a copy of that node's data directory");
    }

    @Test
    void rejectsDuplicateOfAFencedNodeThatStillResponds() {
        pass(2 * TAKEOVER_MS);

        assertThat(refusal(attempt(ELSEWHERE, ORIGINAL)).code()).isEqualTo(Code.DUPLICATE_NODE_ID);
        assertThat(refusal(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.BUSY);
    }

    @Test
    void admitsRestartWithoutAProbeAfterThePortRefusedAConnection() {
        log.on(new ControllerEvent.StreamClosed(1, incarnation(1)));
        var probe = last(ControllerEffect.Probe.class);
        log.on(new ControllerEvent.ProbeFinished(probe.probeId(), 1, true));

        long id = log.submit(RESTART);
        log.commitAll();

        assertThat(log.reply(id)).containsInstanceOf(Committed.class);
    }

    @Test
    void admitsRestartAtOnceWhenANewControllerFindsItAtTheOldAddress() {
        changeController();

        assertThat(attempt(RESTART, NEWCOMER)).isInstanceOf(Committed.class);
    }

    @Test
    void delaysRestartWhileTheDeadProcessStillHasASession() {
        assertThat(refusal(attempt(RESTART, NEWCOMER)).code()).isEqualTo(Code.BUSY);

        pass(SESSION_MS + 2 * TICK_MS);

        assertThat(attempt(RESTART, NEWCOMER)).isInstanceOf(Committed.class);
    }

    @Test
    void protectsPartitionedNodeUntilTheTakeoverDelayHasPassed() {
        pass(TAKEOVER_MS);
        assertThat(log.image.brokers().broker(1).orElseThrow().isFenced()).isTrue();
        assertThat(refusal(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.BUSY);

        pass(SESSION_MS + 2 * TICK_MS);

        assertThat(attempt(ELSEWHERE, UNKNOWN)).isInstanceOf(Committed.class);
    }

    @Test
    void doesNotCountAControllerPauseTowardsTheTakeoverDelay() {
        pass(2 * SESSION_MS);

        log.tick(10 * TAKEOVER_MS);

        assertThat(refusal(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.BUSY);
    }

    @Test
    void rejectsDuplicateOfANodeThatSendsHeartbeatsButCannotBeProbed() {
        assertThat(refusal(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.BUSY);

        for (long ms = 0; ms <= TAKEOVER_MS; ms += TICK_MS) {
            log.on(new ControllerEvent.HeartbeatReceived(1, incarnation(1), Heartbeat.of(0, 0)));
            log.tick(TICK_MS);
        }

        assertThat(refusal(attempt(ELSEWHERE, UNKNOWN)).code()).isEqualTo(Code.DUPLICATE_NODE_ID);
    }

    @Test
    void doesNotRejectRestartBecauseOfALongSessionWithoutHeartbeats() {
        var guard = new RegistrationGuard(ControllerSettings.DEFAULT);
        var brokers = log.image.brokers();
        var live = Set.of(1);
        var received = new ControllerEvent.CommandReceived(1, RESTART);
        var probe = (Identify) guard.intercept(received, brokers, live).orElseThrow();

        for (long ms = 0; ms <= 2 * TAKEOVER_MS; ms += TICK_MS) {
            guard.tick(brokers, live);
        }

        assertThat(guard.probed(probe.probeId(), NEWCOMER, brokers, live))
                .containsInstanceOf(RegistrationGuard.Verdict.Retry.class);
    }

    @Test
    void rejectsAddressOfARunningNodeAndNamesTheSetting() {
        var client = refusal(attempt(register(2, "NODE1:9400", "b:9402", directory(2)), ORIGINAL));
        var internal =
                refusal(attempt(register(2, "b:9400", "node1:9402", directory(2)), ORIGINAL));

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

        log.on(new ControllerEvent.LostLeadership());
        log.on(new ControllerEvent.Identified(last(Identify.class).probeId(), ORIGINAL));

        assertThat(log.reply(id)).containsInstanceOf(CommandOutcome.NotController.class);
    }

    private CommandOutcome attempt(RegisterBroker command, EndpointOccupant occupant) {
        long id = log.submit(command);
        assertThat(log.reply(id)).isEmpty();
        assertThat(log.proposed).isEmpty();
        var probe = last(Identify.class);
        assertThat(probe.endpoint()).isEqualTo(new Endpoint("node1", 9402));
        log.on(new ControllerEvent.Identified(probe.probeId(), occupant));
        log.commitAll();
        return log.reply(id).orElseThrow();
    }

    private void changeController() {
        log.on(new ControllerEvent.BecameLeader(++log.term, log.image));
        log.commitAll();
    }

    private void pass(long ms) {
        log.pass(ms);
        log.commitAll();
    }

    private <T> T last(Class<T> type) {
        return log.effects.stream().filter(type::isInstance).map(type::cast).toList().getLast();
    }

    private static Refusal refusal(CommandOutcome outcome) {
        assertThat(outcome).isInstanceOf(Refused.class);
        return ((Refused) outcome).refusal();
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
                1,
                true,
                List.of());
    }

    private static Endpoint endpoint(String address) {
        var parts = address.split(":", -1);
        return new Endpoint(parts[0], Integer.parseInt(parts[1]));
    }
}
