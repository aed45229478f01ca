// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.core.MemberClientInfo;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.function.Predicate;

/// The base class of simulated consumer group members. Models an application's poll loop and its
/// process, which can exit, crash, pause and restart.
abstract class SimGroupClient implements SimGroupStream.Client {
    /// The permission of every simulated member.
    static final Predicate<String> ALL_TOPICS = _ -> true;

    /// The configuration of a client, which is the same after a restart.
    ///
    /// @param instanceId the instance ID, or empty for a dynamic member
    record Profile(String name, String group, String instanceId, GroupSubscription subscription) {}

    final GroupSimulation simulation;
    final SimulationEngine engine;
    final Profile profile;
    SimConsumerPositions readPositions;
    private long runId;
    private long startCount;
    private long pausedUntilMs;
    private long busyUntilMs;

    SimGroupClient(GroupSimulation simulation, Profile profile) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.profile = profile;
        this.readPositions = new SimConsumerPositions(simulation, profile.group());
    }

    /// Initializes a new process and joins the group.
    abstract void begin();

    /// Runs one iteration of the poll loop: applies assignment changes, reads and commits.
    abstract void poll();

    /// Leaves the group gracefully and then exits.
    abstract void close();

    /// Returns whether a commit or other request sent before the virtual time `ms` is still
    /// outstanding.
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
            readPositions = new SimConsumerPositions(simulation, profile.group());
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

    /// Schedules an immediate poll, which is skipped if the application is busy.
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

    /// Ends the process normally. It restarts after a random delay.
    final void exit() {
        engine.trace(profile.name() + " exits");
        var last = stream();
        if (last != null) {
            last.close();
        }
        terminate();
    }

    /// Kills the process. It restarts after a random delay.
    ///
    /// @param nodeDetectionMs the delay until the coordinator notices the broken stream
    final void crash(int nodeDetectionMs) {
        if (runId > 0) {
            engine.trace(profile.name() + " crashes");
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
        readPositions.stopReading(readPositions.partitions());
        boolean isLong = simulation.isFaulty() && engine.nextInt(4) == 0;
        engine.schedule(50 + engine.nextInt(isLong ? 7_000 : 1_500), "start", this::start);
    }

    /// Pauses the whole process for `ms` milliseconds.
    final void pause(int ms) {
        if (runId > 0) {
            pausedUntilMs = Math.max(pausedUntilMs, engine.nowMs() + ms);
        }
    }

    /// Keeps the application from polling for `ms` milliseconds. The membership protocol continues.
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

    /// Returns a member ID that was never used before.
    final String newMemberId() {
        return idPrefix() + simulation.nextNumber();
    }

    /// Returns the prefix shared by all member IDs of the current process.
    private String idPrefix() {
        return profile.name() + "." + startCount + ".";
    }

    /// Returns whether the group member with this client's instance ID belongs to the current
    /// process.
    final boolean ownsInstanceId() {
        return simulation.checker().members(profile.group()).values().stream()
                .filter(member -> member.instanceId().equals(profile.instanceId()))
                .anyMatch(member -> member.memberId().startsWith(idPrefix()));
    }

    /// Opens a stream to the presumed coordinator and sends a join request.
    ///
    /// @param memberId the member ID to resume, or empty to join as a new member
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
                                simulation.plan().rebalanceMs(),
                                ALL_TOPICS));
        return stream;
    }
}
