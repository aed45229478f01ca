// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.INCARNATION;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.NODE;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.call;
import static dev.weir.broker.cluster.lifecycle.core.LifecycleFixture.of;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.lifecycle.core.LifecycleEffect.LeadersMoved;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.PartitionChanged;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests when a controlled shutdown retries its request to the controller and when it completes.
class ControlledShutdownRequesterTest {

    private final LifecycleFixture script = new LifecycleFixture();

    @Test
    void completesWhenLocalImageShowsNoLeaderships() {
        joinAsPartitionLeader();
        var shutdownCall = call(requestShutdown(10_000));
        assertThat(shutdownCall.command())
                .isEqualTo(new ControllerCommand.StartShutdown(NODE, INCARNATION));
        var before = script.image();
        moveLeader();

        assertThat(script.committed(shutdownCall.callId(), new CommandResult.ShutdownProgress(0)))
                .isEmpty();
        assertThat(script.handle(new LifecycleEvent.ImageApplied(before))).isEmpty();

        assertThat(script.applyImage()).contains(new LeadersMoved(0));
    }

    @Test
    void retriesWhileAnotherLiveReplicaCouldLead() {
        joinAsPartitionLeader();
        var shutdownCall = call(requestShutdown(10_000));

        var effects =
                script.committed(shutdownCall.callId(), new CommandResult.ShutdownProgress(1));

        assertThat(effects).isEmpty();
        var again = of(LifecycleEffect.CallController.class, script.advanceTime(50));
        assertThat(again)
                .extracting(LifecycleEffect.CallController::command)
                .containsOnly(shutdownCall.command());
        assertThat(again).hasSize(1);
    }

    @Test
    void completesWhenNoOtherReplicaCanLead() {
        joinAsPartitionLeader();
        script.apply(new BrokerFenced(1, script.registrationNumber(1)));
        script.applyImage();
        var shutdownCall = call(requestShutdown(10_000));

        assertThat(script.committed(shutdownCall.callId(), new CommandResult.ShutdownProgress(1)))
                .contains(new LeadersMoved(1));
    }

    @Test
    void completesOnTimeout() {
        joinAsPartitionLeader();
        requestShutdown(1_000);

        assertThat(of(LeadersMoved.class, script.advanceTime(900))).isEmpty();
        assertThat(of(LeadersMoved.class, script.advanceTime(100))).hasSize(1);
        assertThat(of(LeadersMoved.class, script.advanceTime(5_000))).isEmpty();
    }

    @Test
    void completesEarlyWhenControllerIsUnresponsive() {
        joinAsPartitionLeader();
        requestShutdown(60_000);

        assertThat(of(LeadersMoved.class, script.advanceTime(2_000))).hasSize(1);
    }

    @Test
    void completesImmediatelyIfNeverJoined() {
        script.start();

        assertThat(requestShutdown(10_000)).containsExactly(new LeadersMoved(0));
        assertThat(of(LifecycleEffect.CallController.class, script.advanceTime(10_000))).isEmpty();
    }

    @Test
    void completesOnStaleIncarnation() {
        joinAsPartitionLeader();
        var shutdownCall = call(requestShutdown(10_000));

        assertThat(script.rejected(shutdownCall.callId(), CommandRejection.Code.STALE_INCARNATION))
                .contains(new LeadersMoved(0));
    }

    @Test
    void keepsSendingHeartbeatsDuringShutdown() {
        joinAsPartitionLeader();
        requestShutdown(1_000);

        assertThat(of(LifecycleEffect.SendHeartbeat.class, script.advanceTime(6_000))).hasSize(20);
    }

    private List<LifecycleEffect> requestShutdown(long waitMs) {
        return script.handle(new LifecycleEvent.ShutdownRequested(waitMs));
    }

    private void joinAsPartitionLeader() {
        script.join();
        script.apply(script.registered(1, new UUID(1, 9)));
        script.apply(new BrokerUnfenced(1, script.registrationNumber(1)));
        script.topic(List.of(NODE, 1), List.of(), OptionalInt.of(NODE));
        script.applyImage();
    }

    private void moveLeader() {
        script.apply(
                new PartitionChanged(
                        LifecycleFixture.TOPIC,
                        0,
                        OptionalInt.of(1),
                        2,
                        2,
                        List.of(NODE, 1),
                        List.of(),
                        List.of(),
                        false,
                        0,
                        List.of(),
                        0));
    }
}
