// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.LogException;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.metadata.common.Endpoint;

import org.jspecify.annotations.Nullable;

import java.util.UUID;

/// One machine with its disk, and the process on it, which may die and come back.
final class SimNode implements SimulationEngine.Process {

    /// The power goes in the middle of a disk operation; nothing catches it and goes on.
    private static final class PowerLossError extends Error {
        private static final long serialVersionUID = 1L;
    }

    private final ClusterSimulation simulation;
    private final int id;
    private final @Nullable SimMetadataVoter voter;
    private SimulatedDisk disk = new SimulatedDisk();
    private UUID directoryId;
    private int boot = 1;
    private String host;
    private boolean dropsProbes;
    private long startCount;
    private long runId;
    private long pausedUntilMs;
    private boolean isDying;
    private boolean isExiting;
    private boolean isDiskFailing;

    /// As they were when the last process ended, and the one before it.
    private @Nullable SimulatedDisk lastDisk;

    private @Nullable SimulatedDisk earlierDisk;

    /// Whether the metadata have heard of the process: of one that they have not, nobody can tell
    /// that it came after another.
    private boolean isRegistered;

    private UUID incarnation = new UUID(0, 0);
    private @Nullable SimBroker broker;

    SimNode(ClusterSimulation simulation, int id, boolean isVoter) {
        this.simulation = simulation;
        this.id = id;
        this.host = "node" + id;
        this.directoryId = simulation.uuid();
        SimNodeStorage.format(disk, simulation.clusterId(), id, directoryId);
        this.voter = isVoter ? new SimMetadataVoter(this, simulation) : null;
    }

    int id() {
        return id;
    }

    ClusterSimulation simulation() {
        return simulation;
    }

    SimulatedDisk disk() {
        return disk;
    }

    UUID directoryId() {
        return directoryId;
    }

    Endpoint clientEndpoint() {
        return new Endpoint(host, 9092);
    }

    Endpoint internalEndpoint() {
        return new Endpoint(host, 9402);
    }

    /// Gives the machine a new address; nothing responds at the old one. The process must be down.
    void changeAddress() {
        host += "-moved";
    }

    /// Sets whether a firewall drops the controller's identity probes.
    void dropProbes(boolean drops) {
        dropsProbes = drops;
    }

    boolean respondsToProbes() {
        return !dropsProbes && !isPaused();
    }

    int boot() {
        return boot;
    }

    UUID incarnation() {
        return incarnation;
    }

    @Nullable SimMetadataVoter voter() {
        return voter;
    }

    /// The broker of this life; `null` while the process is down.
    @Nullable SimBroker broker() {
        return broker;
    }

    boolean isDying() {
        return isDying;
    }

    boolean isUp() {
        return runId > 0;
    }

    boolean isPaused() {
        return pausedUntilMs > simulation.engine().nowMs();
    }

    long monotonicMs() {
        return simulation.engine().nowMs() + id * 100_000L;
    }

    long wallMs() {
        return 1_700_000_000_000L + simulation.engine().nowMs();
    }

    /// Processes that ran here so far.
    long startCount() {
        return startCount;
    }

    @Override
    public long runId() {
        return runId;
    }

    @Override
    public long pausedUntilMs() {
        return pausedUntilMs;
    }

    @Override
    public void run(Runnable task) {
        try {
            task.run();
        } catch (PowerLossError _) {
            // Below.
        } catch (LogException | IllegalStateException | IllegalArgumentException e) {
            var isExpected = isDying || (isDiskFailing && e instanceof LogException);
            if (!isExpected) {
                simulation.checker().onUnexpectedException("node " + id, e);
            }
        }
        if (isDying) {
            // What was sent before the power went counts.
            simulation.checker().checkBeforeCrash(this);
            die(true);
        } else if (isExiting) {
            isExiting = false;
            die(false);
        } else {
            simulation.checker().checkAfterEvent(this);
        }
    }

    void start() {
        if (isUp() || hasFailedMarker()) {
            return;
        }
        runId = ++startCount;
        incarnation = simulation.uuid();
        pausedUntilMs = 0;
        simulation.engine().trace("node " + id + " starts, incarnation " + incarnation);
        if (startCount > 1) {
            simulation.counters().newIncarnations++;
        }
        run(
                () -> {
                    var started = new SimBroker(simulation, this);
                    broker = started;
                    if (voter != null) {
                        var controller = new SimControllerDriver(this, voter, simulation);
                        controller.start();
                        voter.start(controller, started::onImage);
                    }
                    started.start();
                });
    }

    /// Stops the process for a while, as SIGSTOP does; the network goes on taking what it is sent.
    void pause(long ms) {
        pausedUntilMs = Math.max(pausedUntilMs, simulation.engine().nowMs() + ms);
    }

    /// Goes on, and stays as it is.
    void resume() {
        pausedUntilMs = 0;
        simulation.engine().resume(this);
        disk.inject(_ -> new DiskFault.None());
    }

    /// The process dies; the system goes on, and its page cache with it.
    void crash() {
        if (isUp()) {
            die(false);
        }
    }

    /// The process ended in order, in the middle of its own event.
    void exit() {
        isExiting = true;
    }

    /// The system dies.
    ///
    /// @param isTorn in the middle of one of the next disk operations, or a little later
    void losePower(boolean isTorn) {
        if (!isUp()) {
            boot++;
            disk = disk.crashed(CrashPolicy.random(simulation.engine().random.nextLong()));
            simulation.checker().onPowerLost(this);
        } else if (isTorn && !isDying) {
            simulation.checker().onPowerLossScheduled(this);
            var remaining = new int[] {1 + simulation.engine().nextInt(12)};
            disk.inject(
                    _ -> {
                        if (isDying || --remaining[0] <= 0) {
                            isDying = true;
                            throw new PowerLossError();
                        }
                        return new DiskFault.None();
                    });
            simulation
                    .engine()
                    .scheduleOn(this, 60, "power", () -> isDying = simulation.net().isFaulty());
        } else {
            die(true);
        }
    }

    private void die(boolean isPowerLost) {
        var engine = simulation.engine();
        engine.trace("node " + id + (isPowerLost ? " loses power" : " crashes"));
        simulation.checker().onProcessDied(this);
        runId = 0;
        isDying = false;
        pausedUntilMs = 0;
        if (voter != null) {
            voter.stop();
        }
        var last = broker;
        broker = null;
        if (isRegistered) {
            earlierDisk = lastDisk;
            isRegistered = false;
        }
        lastDisk = isDiskFailing ? null : disk;
        if (isPowerLost) {
            boot++;
            disk = disk.crashed(CrashPolicy.random(engine.random.nextLong()));
            simulation.counters().powerLosses++;
            simulation.checker().onPowerLost(this);
        } else {
            disk = disk.restarted();
            simulation.counters().crashes++;
        }
        isDiskFailing = hasFailedMarker();
        simulation.onConnectionsLost(this, last);
    }

    /// One of the next flushes of a log fails: it loses what it was to make durable, and the disk
    /// says so once.
    void failDisk() {
        isDiskFailing = true;
        dropOldDisks();
        simulation.checker().onDiskFailing(this);
        disk.inject(
                operation -> {
                    var isTarget =
                            operation.kind() == DiskOperation.Kind.FLUSH
                                    && operation.path().toString().endsWith(".log");
                    if (!isTarget) {
                        return new DiskFault.None();
                    }
                    simulation.engine().trace("node " + id + ": a flush fails");
                    simulation.counters().diskFailures++;
                    disk.inject(_ -> new DiskFault.None());
                    return new DiskFault.IoError();
                });
    }

    /// Whether an I/O error of this disk is part of the plan.
    boolean isDiskFailing() {
        return isDiskFailing;
    }

    /// Whether the directory failed, and no process opens it before somebody has looked at it.
    private boolean hasFailedMarker() {
        return disk.exists(SimNodeStorage.PATH.resolve(DiskFailureMarker.FILE));
    }

    /// An operator gives a failed directory back, and starts the node.
    void repair() {
        if (!hasFailedMarker()) {
            return;
        }
        simulation.engine().trace("node " + id + " is repaired");
        crash();
        disk.delete(SimNodeStorage.PATH.resolve(DiskFailureMarker.FILE));
        disk.syncDirectory(SimNodeStorage.PATH);
        isDiskFailing = false;
        simulation.checker().onDiskRepaired(this);
        start();
    }

    private void dropOldDisks() {
        lastDisk = null;
        earlierDisk = null;
    }

    /// The metadata have heard of the process that runs.
    void onRegistered() {
        isRegistered = true;
    }

    /// The disk as an earlier process left it than the last one of which the metadata have heard;
    /// `null` if there is none.
    @Nullable SimulatedDisk earlierDisk() {
        return isDiskFailing ? null : earlierDisk;
    }

    /// The disk is what it was earlier. The process must be down.
    ///
    /// @param isOfEarlierProcess the last one that ran never used it
    void restoreDisk(SimulatedDisk earlier, boolean isOfEarlierProcess) {
        simulation.engine().trace("node " + id + " has an old disk");
        disk = earlier.restarted();
        dropOldDisks();
        simulation.checker().onDiskRestored(this, isOfEarlierProcess);
    }

    /// The disk is replaced by an empty one. The process must be down.
    void wipe() {
        dropOldDisks();
        disk = new SimulatedDisk();
        isDiskFailing = false;
        directoryId = simulation.uuid();
        SimNodeStorage.format(disk, simulation.clusterId(), id, directoryId);
        simulation.counters().wipes++;
        simulation.checker().onDiskWiped(this);
    }
}
