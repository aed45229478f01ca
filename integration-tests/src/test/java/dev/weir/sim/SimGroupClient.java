// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSubscription;
import dev.weir.broker.group.core.MemberClientInfo;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// A program that is a member of a group, through all lives of its process.
abstract class SimGroupClient implements SimGroupStream.Client {

    /// What stays the same when it is started again.
    ///
    /// @param instanceId empty: no static member
    record Profile(String name, String group, String instanceId, GroupSubscription subscription) {}

    final GroupSimulation simulation;
    final SimulationEngine engine;
    final Profile profile;
    SimConsumerPositions readings;
    private long runId;
    private long startCount;
    private long pausedUntilMs;
    private long busyUntilMs;

    SimGroupClient(GroupSimulation simulation, Profile profile) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.profile = profile;
        this.readings = new SimConsumerPositions(simulation, profile.group());
    }

    /// A new life begins: joins.
    abstract void begin();

    /// The program is free: does what it was told, reads, commits.
    abstract void poll();

    /// Leaves in order; the process ends by itself.
    abstract void close();

    /// Whether a commit from before that time is not answered.
    abstract boolean isWaitingSince(long ms);

    abstract @Nullable SimGroupStream stream();

    @Override
    public final long runId() {
        return runId;
    }

    @Override
    public final long pausedUntilMs() {
        return pausedUntilMs;
    }

    @Override
    public final void run(Runnable task) {
        task.run();
    }

    final boolean isUp() {
        return runId > 0;
    }

    final void start() {
        if (runId == 0) {
            runId = ++startCount;
            busyUntilMs = 0;
            readings = new SimConsumerPositions(simulation, profile.group());
            engine.trace(profile.name() + " starts");
            begin();
            engine.scheduleOn(this, engine.nextInt(30), "poll", this::pollLoop);
        }
    }

    private void pollLoop() {
        if (engine.nowMs() >= busyUntilMs) {
            poll();
        }
        if (runId > 0) {
            engine.scheduleOn(this, 10 + engine.nextInt(80), "poll", this::pollLoop);
        }
    }

    /// Something is to be done; the program does it when it is free.
    final void wakeUp() {
        engine.scheduleOn(
                this,
                engine.nextInt(5),
                "wakeup",
                () -> {
                    if (engine.nowMs() >= busyUntilMs) {
                        poll();
                    }
                });
    }

    /// The process ends by itself, and is started again after a while.
    final void exit() {
        engine.trace(profile.name() + " exits");
        var last = stream();
        if (last != null) {
            last.close();
        }
        terminate();
    }

    /// The process dies.
    ///
    /// @param nodeDetectionMs when the coordinator learns that its stream is over
    final void crash(int nodeDetectionMs) {
        if (runId > 0) {
            engine.trace(profile.name() + " dies");
            var last = stream();
            if (last != null) {
                last.breakConnection(0, nodeDetectionMs);
            }
            terminate();
        }
    }

    private void terminate() {
        runId = 0;
        pausedUntilMs = 0;
        readings.stopReading(readings.partitions());
        boolean isLong = simulation.isFaulty() && engine.nextInt(4) == 0;
        engine.schedule(50 + engine.nextInt(isLong ? 7_000 : 1_500), "start", this::start);
    }

    /// The process is stopped for a while.
    final void pause(int ms) {
        if (runId > 0) {
            pausedUntilMs = Math.max(pausedUntilMs, engine.nowMs() + ms);
        }
    }

    /// The program is busy with a record; its membership is not.
    final void blockFor(int ms) {
        busyUntilMs = engine.nowMs() + ms;
    }

    final void heal() {
        pausedUntilMs = 0;
        busyUntilMs = 0;
        engine.resume(this);
    }

    /// Returns whether the client considers itself a member.
    boolean isJoined() {
        return stream() != null;
    }

    /// Returns a member id that was never used before.
    final String newMemberId() {
        return idPrefix() + simulation.nextNumber();
    }

    /// Of the member ids that this life of the process gets.
    private String idPrefix() {
        return profile.name() + "." + startCount + ".";
    }

    /// Whether the group's member with this one's instance id is this very process.
    final boolean ownsInstanceId() {
        return simulation.checker().members(profile.group()).values().stream()
                .filter(member -> member.instanceId().equals(profile.instanceId()))
                .anyMatch(member -> member.memberId().startsWith(idPrefix()));
    }

    /// Opens a stream to whoever is said to coordinate.
    ///
    /// @param memberId empty: as a new one
    final SimGroupStream join(String memberId) {
        var stream =
                new SimGroupStream(simulation, profile.group(), this, simulation.coordinator());
        simulation.streams().add(stream);
        var newId = newMemberId();
        stream.send(
                number ->
                        new GroupEvent.Joined(
                                number,
                                memberId,
                                newId,
                                profile.instanceId(),
                                MemberClientInfo.withStream(profile.name(), Optional.empty()),
                                profile.subscription(),
                                simulation.plan().rebalanceMs()));
        return stream;
    }
}
