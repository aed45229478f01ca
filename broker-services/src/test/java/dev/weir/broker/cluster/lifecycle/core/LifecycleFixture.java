// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.common.Endpoint;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/// Drives a [BrokerLifecycle] one event at a time, with a manual clock and a metadata image that
/// the test controls.
final class LifecycleFixture {

    static final int NODE = 2;
    static final UUID INCARNATION = new UUID(7, 7);
    static final UUID DIRECTORY = new UUID(8, 8);
    static final UUID TOPIC = new UUID(9, 9);
    static final LifecycleSettings SETTINGS =
            new LifecycleSettings(300, 5_000, 50, 3_000, 10_000, 2_000, 2);

    private final BrokerLifecycle lifecycle = new BrokerLifecycle(SETTINGS, template());
    private ClusterImage image = ClusterImage.EMPTY;
    private long activationId;
    private long seq;
    private long index;
    private long nowMs = 1_000;

    LifecycleFixture() {
        newController();
    }

    static ControllerCommand.RegisterBroker template() {
        return new ControllerCommand.RegisterBroker(
                NODE,
                INCARNATION,
                0,
                new Endpoint("a", 1),
                new Endpoint("a", 2),
                Optional.empty(),
                List.of(DIRECTORY),
                1,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                true,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of());
    }

    List<LifecycleEffect> handle(LifecycleEvent event) {
        return lifecycle.handle(event, nowMs);
    }

    /// Advances the clock with a tick every 25 ms, and returns the effects.
    List<LifecycleEffect> advanceTime(long ms) {
        var effects = new ArrayList<LifecycleEffect>();
        for (long until = nowMs + ms; nowMs < until; ) {
            nowMs += 25;
            effects.addAll(handle(new LifecycleEvent.Tick()));
        }
        return effects;
    }

    /// Advances the clock with ticks only at the times that the lifecycle requests, and returns the
    /// effects.
    List<LifecycleEffect> advanceTimeWhileIdle(long ms) {
        var effects = new ArrayList<LifecycleEffect>();
        var until = nowMs + ms;
        for (var next = lifecycle.idleUntilMs().orElseThrow();
                next <= until;
                next = lifecycle.idleUntilMs().orElseThrow()) {
            nowMs = next;
            effects.addAll(handle(new LifecycleEvent.Tick()));
        }
        nowMs = until;
        return effects;
    }

    /// Returns whether the lifecycle needs no tick before its next heartbeat.
    boolean isIdle() {
        return lifecycle.idleUntilMs().isPresent();
    }

    List<LifecycleEffect> start() {
        return handle(new LifecycleEvent.Started());
    }

    List<LifecycleEffect> committed(long callId, CommandResult result) {
        return handle(
                new LifecycleEvent.CallCompleted(
                        callId, new CommandOutcome.Committed(result, image.offset())));
    }

    List<LifecycleEffect> rejected(long callId, CommandRejection.Code code) {
        return handle(
                new LifecycleEvent.CallCompleted(
                        callId,
                        new CommandOutcome.Rejected(
                                new CommandRejection(code, "no"), image.offset())));
    }

    List<LifecycleEffect> unknown(long callId) {
        return handle(
                new LifecycleEvent.CallCompleted(
                        callId, new CommandOutcome.Unknown("no response")));
    }

    /// Starts the lifecycle and completes its registration. The registration is in the metadata
    /// image, but the broker has not applied that image yet.
    List<LifecycleEffect> register() {
        var query = call(start());
        var registering =
                call(
                        committed(
                                query.callId(),
                                new CommandResult.CurrentRegistration(0, List.of())));
        apply(registered(NODE, INCARNATION));
        return committed(registering.callId(), new CommandResult.Registered(1));
    }

    /// Registers and unfences the broker, and applies the metadata image.
    void join() {
        register();
        applyImage();
        apply(new BrokerUnfenced(NODE, registrationNumber(NODE)));
        applyImage();
    }

    List<LifecycleEffect> applyImage() {
        return handle(new LifecycleEvent.ImageApplied(image));
    }

    ClusterImage image() {
        return image;
    }

    long registrationNumber(int nodeId) {
        return image.brokers().broker(nodeId).orElseThrow().registration().registrationNumber();
    }

    void newController() {
        activationId++;
        seq = 0;
        applyBatch(MetadataBatch.activation(1, activationId));
    }

    void apply(MetadataRecord... records) {
        seq++;
        applyBatch(new MetadataBatch(activationId, seq, List.of(records)));
    }

    private void applyBatch(MetadataBatch batch) {
        index++;
        image = ((ApplyResult.Applied) image.apply(batch, 1, index)).image();
    }

    MetadataRecord registered(int nodeId, UUID incarnation) {
        return new BrokerRegistered(
                new BrokerRegistration(
                        nodeId,
                        incarnation,
                        image.brokers().lastRegistrationNumber() + 1,
                        new Endpoint("a", 1),
                        new Endpoint("a", 2),
                        Optional.empty(),
                        List.of(nodeId == NODE ? DIRECTORY : new UUID(nodeId, 1)),
                        1,
                        1));
    }

    /// Creates a topic with one partition, which has replicas on this node and node 1.
    void topic(List<Integer> isr, List<Integer> recovering, OptionalInt leader) {
        apply(
                new TopicCreated(TOPIC, "t"),
                new PartitionCreated(
                        TOPIC,
                        0,
                        PartitionState.builder(List.of(NODE, 1), List.of(DIRECTORY, new UUID(1, 1)))
                                .isr(isr)
                                .recovering(recovering)
                                .leader(leader)
                                .leaderEpoch(1)
                                .partitionEpoch(1)
                                .build()));
    }

    /// Returns the first controller call among the effects.
    static LifecycleEffect.CallController call(List<LifecycleEffect> effects) {
        return of(LifecycleEffect.CallController.class, effects).getFirst();
    }

    static <T> List<T> of(Class<T> type, List<LifecycleEffect> effects) {
        return effects.stream().filter(type::isInstance).map(type::cast).toList();
    }
}
