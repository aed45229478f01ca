// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.DIRECTORY;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.INCARNATION;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.NODE;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.TOPIC;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.call;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.of;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.PartitionChanged;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Tests registration, heartbeats, fencing and fault reports in the [BrokerLifecycle] state
/// machine, through a [LifecycleFixture].
class BrokerLifecycleTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(TOPIC, 0);

    private final LifecycleFixture script = new LifecycleFixture();

    @Test
    void registrationReplacesTheQueriedRegistration() {
        var query = call(script.start());
        assertThat(query.command()).isEqualTo(new ControllerCommand.GetRegistration(NODE));

        var next =
                call(
                        script.committed(
                                query.callId(),
                                new CommandResult.CurrentRegistration(41, List.of())));

        assertThat(next.command())
                .isInstanceOfSatisfying(
                        ControllerCommand.RegisterBroker.class,
                        register -> {
                            assertThat(register.replacesRegistration()).isEqualTo(41);
                            assertThat(register.incarnation()).isEqualTo(INCARNATION);
                        });
    }

    @Test
    void queriesAgainAfterStaleRegistration() {
        var query = call(script.start());
        var registering =
                call(
                        script.committed(
                                query.callId(),
                                new CommandResult.CurrentRegistration(1, List.of())));

        assertThat(script.rejected(registering.callId(), CommandRejection.Code.STALE_REGISTRATION))
                .isEmpty();

        assertThat(call(script.advanceTime(50)).command())
                .isEqualTo(new ControllerCommand.GetRegistration(NODE));
    }

    @Test
    void queriesAgainAfterUnknownRegistrationOutcome() {
        var query = call(script.start());
        var registering =
                call(
                        script.committed(
                                query.callId(),
                                new CommandResult.CurrentRegistration(1, List.of())));

        script.unknown(registering.callId());

        assertThat(call(script.advanceTime(50)).command())
                .isEqualTo(new ControllerCommand.GetRegistration(NODE));
    }

    @Test
    void retriesTimedOutCallAndIgnoresLateResponse() {
        var query = call(script.start());

        var again = of(LifecycleEffect.CallController.class, script.advanceTime(7_000));

        assertThat(again).hasSize(1);
        assertThat(
                        script.committed(
                                query.callId(),
                                new CommandResult.CurrentRegistration(1, List.of())))
                .isEmpty();
    }

    @Test
    void logsWaitingReasonWithoutController() {
        var query = call(script.start());
        script.unknown(query.callId());

        var notices = of(LifecycleEffect.LogWaiting.class, script.advanceTime(25_000));

        assertThat(notices).hasSizeBetween(3, 4);
        assertThat(notices.getFirst().reason()).contains("controller");
    }

    @Test
    void opensSessionOnlyAfterApplyingRegistrationOffset() {
        var older = script.image();
        var effects = script.register();
        assertThat(effects)
                .containsExactly(
                        new LifecycleEffect.StartApplyingMetadata(script.image().offset()));
        assertThat(script.handle(new LifecycleEvent.ImageApplied(older))).isEmpty();

        var joined = script.applyImage();

        assertThat(joined)
                .startsWith(new LifecycleEffect.OpenSession(), new LifecycleEffect.SendHeartbeat());
        assertThat(of(LifecycleEffect.OpenSession.class, script.applyImage())).isEmpty();
    }

    @Test
    void sendsHeartbeatsAtIntervalAfterJoining() {
        assertThat(of(LifecycleEffect.SendHeartbeat.class, script.advanceTime(1_000))).isEmpty();
        script.join();

        assertThat(of(LifecycleEffect.SendHeartbeat.class, script.advanceTime(3_000))).hasSize(10);
    }

    @Test
    void needsOnlyHeartbeatTicksWhenIdle() {
        script.join();

        var effects = script.advanceTimeWhileIdle(3_000);

        assertThat(effects).hasSize(10).containsOnly(new LifecycleEffect.SendHeartbeat());
    }

    @Test
    void needsTicksUntilUnfenced() {
        script.register();
        assertThat(script.isIdle()).isFalse();
        script.applyImage();
        assertThat(script.isIdle()).as("fenced").isFalse();

        script.apply(new BrokerUnfenced(NODE, script.registrationNumber(NODE)));
        script.applyImage();
        assertThat(script.isIdle()).isTrue();
    }

    @Test
    void needsTicksWhileCallIsPending() {
        script.join();

        var report = call(script.handle(new LifecycleEvent.DirectoryFailed(DIRECTORY)));
        assertThat(script.isIdle()).isFalse();
        script.rejected(report.callId(), CommandRejection.Code.BUSY);
        assertThat(script.isIdle()).as("a retry is pending").isFalse();

        var again = call(script.advanceTime(50));
        script.rejected(again.callId(), CommandRejection.Code.UNKNOWN_BROKER);
        assertThat(script.isIdle()).isTrue();
    }

    @Test
    void needsTicksDuringShutdown() {
        script.join();

        script.handle(new LifecycleEvent.ShutdownRequested(10_000));

        assertThat(script.isIdle()).isFalse();
    }

    @Test
    void reportsLivenessChanges() {
        script.register();
        assertThat(of(LifecycleEffect.LivenessChanged.class, script.applyImage())).isEmpty();

        script.apply(new BrokerUnfenced(NODE, script.registrationNumber(NODE)));
        assertThat(script.applyImage()).contains(new LifecycleEffect.LivenessChanged(true));

        script.apply(new BrokerFenced(NODE, script.registrationNumber(NODE)));
        assertThat(script.applyImage()).contains(new LifecycleEffect.LivenessChanged(false));
        // A fenced broker keeps sending heartbeats, so that the controller can unfence it.
        assertThat(of(LifecycleEffect.SendHeartbeat.class, script.advanceTime(600))).hasSize(2);
    }

    @Test
    void waitingNoticeCountsFromFencing() {
        script.register();
        script.apply(new BrokerUnfenced(NODE, script.registrationNumber(NODE)));
        script.applyImage();
        script.advanceTime(30_000);

        script.apply(new BrokerFenced(NODE, script.registrationNumber(NODE)));
        script.applyImage();

        assertThat(of(LifecycleEffect.LogWaiting.class, script.advanceTime(500))).isEmpty();
        assertThat(of(LifecycleEffect.LogWaiting.class, script.advanceTime(5_000)))
                .singleElement()
                .satisfies(notice -> assertThat(notice.sinceMs()).isBetween(500L, 5_500L));
    }

    @Test
    void terminatesOnPermanentRegistrationRejection() {
        var query = call(script.start());
        var registering =
                call(
                        script.committed(
                                query.callId(),
                                new CommandResult.CurrentRegistration(0, List.of())));

        var effects = script.rejected(registering.callId(), CommandRejection.Code.WRONG_DIRECTORY);

        assertThat(of(LifecycleEffect.Terminate.class, effects)).hasSize(1);
        assertThat(of(LifecycleEffect.CallController.class, script.advanceTime(10_000))).isEmpty();
    }

    @Test
    void terminatesWhenAnotherProcessRegistersItsId() {
        script.join();
        script.apply(script.registered(NODE, new UUID(6, 6)));

        assertThat(of(LifecycleEffect.Terminate.class, script.applyImage())).hasSize(1);
    }

    @Test
    void logsDecommissionOnceAndNamesItWhenUnregistered() {
        script.join();
        script.apply(
                new BrokerMembershipChanged(NODE, new UUID(7, 7), BrokerMembership.DECOMMISSIONED));

        assertThat(of(LifecycleEffect.LogDecommissioned.class, script.applyImage())).hasSize(1);
        assertThat(of(LifecycleEffect.LogDecommissioned.class, script.applyImage())).isEmpty();

        // The controller unregisters a decommissioned node that a network partition has cut off.
        script.apply(new BrokerRemoved(NODE, script.registrationNumber(NODE)));
        assertThat(of(LifecycleEffect.Terminate.class, script.applyImage()))
                .singleElement()
                .extracting(LifecycleEffect.Terminate::reason)
                .asString()
                .contains("was decommissioned");
    }

    @Test
    void terminatesWhenUnregistered() {
        script.join();
        script.apply(new BrokerRemoved(NODE, script.registrationNumber(NODE)));

        assertThat(of(LifecycleEffect.Terminate.class, script.applyImage())).hasSize(1);
    }

    @Test
    void reportsLogEndsUntilNoPartitionIsRecovering() {
        script.join();
        script.topic(List.of(), List.of(NODE), OptionalInt.empty());

        var read = of(LifecycleEffect.ReadLogEnds.class, script.applyImage());
        assertThat(read).hasSize(1);
        assertThat(read.getFirst().partitions()).containsExactly(PARTITION);
        var report = call(script.handle(new LifecycleEvent.LogEndsRead(ends())));
        assertThat(report.command())
                .isEqualTo(new ControllerCommand.ReportLogEnds(NODE, INCARNATION, ends()));
        script.committed(report.callId(), new CommandResult.Done());
        assertThat(of(LifecycleEffect.ReadLogEnds.class, script.advanceTime(2_900))).isEmpty();

        // A new controller does not have the earlier report.
        script.newController();
        assertThat(of(LifecycleEffect.ReadLogEnds.class, script.applyImage())).hasSize(1);
        script.handle(new LifecycleEvent.LogEndsRead(new TreeMap<>()));

        var state = script.image().topics().partition(PARTITION).orElseThrow();
        script.apply(
                new PartitionChanged(
                        TOPIC,
                        0,
                        OptionalInt.of(NODE),
                        state.leaderEpoch() + 1,
                        state.partitionEpoch() + 1,
                        List.of(NODE),
                        List.of(),
                        List.of(),
                        false,
                        0,
                        List.of(),
                        0));
        script.applyImage();
        assertThat(of(LifecycleEffect.ReadLogEnds.class, script.advanceTime(10_000))).isEmpty();
    }

    @Test
    void reportsFailedDirectoryUntilAccepted() {
        script.register();
        script.handle(new LifecycleEvent.DirectoryFailed(DIRECTORY));

        var first = call(script.applyImage());
        assertThat(first.command())
                .isEqualTo(
                        new ControllerCommand.ReportFailedDirectory(NODE, INCARNATION, DIRECTORY));
        assertThat(script.unknown(first.callId())).isEmpty();

        var second = call(script.advanceTime(50));
        assertThat(second.command()).isEqualTo(first.command());
        script.committed(second.callId(), new CommandResult.Done());
        assertThat(of(LifecycleEffect.CallController.class, script.advanceTime(10_000))).isEmpty();
    }

    @Test
    void terminatesIfFailedDirectoryWasNotRestored() {
        script.register();
        script.apply(new DirectoryFailed(NODE, DIRECTORY));

        assertThat(of(LifecycleEffect.Terminate.class, script.applyImage())).hasSize(1);
        assertThat(of(LifecycleEffect.SendHeartbeat.class, script.advanceTime(5_000))).isEmpty();
    }

    @Test
    void keepsRunningWhenDirectoryFailsWhileItsLogsAreRecovered() {
        script.register();
        script.handle(new LifecycleEvent.DirectoryFailed(DIRECTORY));
        script.apply(new DirectoryFailed(NODE, DIRECTORY));

        assertThat(of(LifecycleEffect.Terminate.class, script.applyImage())).isEmpty();
    }

    @Test
    void keepsRunningWhenDirectoryFailsAfterJoining() {
        script.join();
        script.apply(new DirectoryFailed(NODE, DIRECTORY));

        assertThat(of(LifecycleEffect.Terminate.class, script.applyImage())).isEmpty();
    }

    @Test
    void opensItsSessionOnlyAfterTheControllerKnowsItsFaultyReplicas() {
        script.register();
        offline(PARTITION);

        var applied = script.applyImage();

        assertThat(of(LifecycleEffect.OpenSession.class, applied)).isEmpty();
        var accepted = script.committed(call(applied).callId(), new CommandResult.Done());
        assertThat(of(LifecycleEffect.OpenSession.class, accepted)).hasSize(1);
    }

    @Test
    void reportsFaultyReplicasUntilAcceptedByEachController() {
        script.join();
        script.applyImage();
        var first = call(offline(PARTITION));
        assertThat(first.command()).isEqualTo(report(1, PARTITION));

        script.unknown(first.callId());
        var second = call(script.advanceTime(50));
        assertThat(second.command()).isEqualTo(report(2, PARTITION));
        script.committed(second.callId(), new CommandResult.Done());
        assertThat(of(LifecycleEffect.CallController.class, script.advanceTime(10_000))).isEmpty();

        script.newController();
        var third = call(script.applyImage());
        assertThat(third.command()).isEqualTo(report(3, PARTITION));
        script.committed(third.callId(), new CommandResult.Done());
        script.advanceTime(50);
        assertThat(call(offline()).command()).isEqualTo(report(4));
    }

    @Test
    void resendsFaultReportAcceptedByPreviousController() {
        script.join();
        script.applyImage();
        var first = call(offline(PARTITION));

        script.newController();
        script.applyImage();
        script.committed(first.callId(), new CommandResult.Done());

        assertThat(call(script.advanceTime(50)).command()).isEqualTo(report(2, PARTITION));
    }

    /// The new controller may have accepted the earlier report before this node learned of the
    /// controller change.
    @Test
    void sendsEmptyFaultReportToNewController() {
        script.join();
        script.applyImage();
        script.committed(call(offline(PARTITION)).callId(), new CommandResult.Done());
        script.newController();
        offline();
        script.applyImage();

        assertThat(call(script.advanceTime(50)).command()).isEqualTo(report(2));
    }

    @Test
    void clearsFaultReportWithUnknownOutcome() {
        script.join();
        script.applyImage();
        var lost = call(offline(PARTITION));
        offline();
        script.unknown(lost.callId());

        assertThat(call(script.advanceTime(50)).command()).isEqualTo(report(2));
    }

    private List<LifecycleEffect> offline(TopicIdPartition... partitions) {
        return script.handle(new LifecycleEvent.FaultyReplicas(faults(partitions)));
    }

    private static ControllerCommand report(long number, TopicIdPartition... partitions) {
        return new ControllerCommand.ReportFaultyReplicas(
                NODE, INCARNATION, number, faults(partitions));
    }

    private static TreeMap<TopicIdPartition, ReplicaFault> faults(TopicIdPartition... partitions) {
        var faults = new TreeMap<TopicIdPartition, ReplicaFault>();
        List.of(partitions).forEach(partition -> faults.put(partition, ReplicaFault.OFFLINE));
        return faults;
    }

    private static TreeMap<TopicIdPartition, ControllerCommand.LogEnd> ends() {
        var ends = new TreeMap<TopicIdPartition, ControllerCommand.LogEnd>();
        ends.put(PARTITION, new ControllerCommand.LogEnd(3, 99));
        return ends;
    }
}
