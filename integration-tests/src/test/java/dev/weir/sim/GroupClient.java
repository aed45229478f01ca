// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSubscription;
import dev.weir.broker.group.core.MemberClient;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// A program that is a member of a group, through all lives of its process.
abstract class GroupClient implements GroupStream.Client {

    /// What stays the same when it is started again.
    ///
    /// @param instanceId empty: no static member
    record Profile(String name, String group, String instanceId, GroupSubscription subscription) {}

    final GroupSimulation simulation;
    final Engine engine;
    final Profile profile;
    Readings readings;
    private long life;
    private long lives;
    private long stoppedUntilMs;
    private long busyUntilMs;

    GroupClient(GroupSimulation simulation, Profile profile) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.profile = profile;
        this.readings = new Readings(simulation, profile.group());
    }

    /// A new life begins: joins.
    abstract void begin();

    /// The program is free: does what it was told, reads, commits.
    abstract void poll();

    /// Leaves in order; the process ends by itself.
    abstract void close();

    /// Whether a commit from before that time is not answered.
    abstract boolean isWaitingSince(long ms);

    abstract @Nullable GroupStream stream();

    @Override
    public final long life() {
        return life;
    }

    @Override
    public final long stoppedUntilMs() {
        return stoppedUntilMs;
    }

    @Override
    public final void run(Runnable task) {
        task.run();
    }

    final boolean isUp() {
        return life > 0;
    }

    final void start() {
        if (life == 0) {
            life = ++lives;
            busyUntilMs = 0;
            readings = new Readings(simulation, profile.group());
            engine.trace(profile.name() + " starts");
            begin();
            engine.on(this, engine.below(30), "poll", this::pollAndGoOn);
        }
    }

    private void pollAndGoOn() {
        if (engine.nowMs() >= busyUntilMs) {
            poll();
        }
        if (life > 0) {
            engine.on(this, 10 + engine.below(80), "poll", this::pollAndGoOn);
        }
    }

    /// Something is to be done; the program does it when it is free.
    final void hurry() {
        engine.on(
                this,
                engine.below(5),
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
        end();
    }

    /// The process dies.
    ///
    /// @param nodeHearsInMs when the coordinator learns that its stream is over
    final void crash(int nodeHearsInMs) {
        if (life > 0) {
            engine.trace(profile.name() + " dies");
            var last = stream();
            if (last != null) {
                last.cut(0, nodeHearsInMs);
            }
            end();
        }
    }

    private void end() {
        life = 0;
        stoppedUntilMs = 0;
        readings.end(readings.partitions());
        boolean isLong = simulation.isFaulty() && engine.below(4) == 0;
        engine.at(50 + engine.below(isLong ? 7_000 : 1_500), "start", this::start);
    }

    /// The process is stopped for a while.
    final void pause(int ms) {
        if (life > 0) {
            stoppedUntilMs = Math.max(stoppedUntilMs, engine.nowMs() + ms);
        }
    }

    /// The program is busy with a record; its membership is not.
    final void beBusy(int ms) {
        busyUntilMs = engine.nowMs() + ms;
    }

    final void heal() {
        stoppedUntilMs = 0;
        busyUntilMs = 0;
        engine.release(this);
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
        return profile.name() + "." + lives + ".";
    }

    /// Whether the group's member with this one's instance id is this very process.
    final boolean isTakenByItself() {
        return simulation.checker().members(profile.group()).values().stream()
                .filter(member -> member.instanceId().equals(profile.instanceId()))
                .anyMatch(member -> member.memberId().startsWith(idPrefix()));
    }

    /// Opens a stream to whoever is said to coordinate.
    ///
    /// @param asMember empty: as a new one
    final GroupStream join(String asMember) {
        var stream = new GroupStream(simulation, profile.group(), this, simulation.coordinator());
        simulation.streams().add(stream);
        var newId = newMemberId();
        stream.send(
                number ->
                        new GroupEvent.Joined(
                                number,
                                asMember,
                                newId,
                                profile.instanceId(),
                                MemberClient.withStream(profile.name(), Optional.empty()),
                                profile.subscription(),
                                simulation.plan().rebalanceMs()));
        return stream;
    }
}
