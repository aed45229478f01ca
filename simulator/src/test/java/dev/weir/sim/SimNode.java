// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.Endpoint;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.error.LogException;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.metadata.record.BrokerMembership;

import org.jspecify.annotations.Nullable;

import java.util.UUID;

/// A simulated machine with its disk and its broker process, which can crash, pause, lose power and
/// restart.
final class SimNode implements SimulationEngine.Process {

    /// Aborts a disk operation when the power fails. It is an `Error` so that the code under test
    /// does not catch it and continue.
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

    /// The disk as the last process left it, and as the process before that left it.
    private @Nullable SimulatedDisk lastDisk;

    private @Nullable SimulatedDisk earlierDisk;

    /// Whether the current process has registered with the controller. Without a registration, the
    /// cluster cannot tell that it succeeded an earlier process.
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

    /// Returns the current broker, or `null` while the process is down.
    @Nullable SimBroker broker() {
        return broker;
    }

    boolean isDying() {
        return isDying;
    }

    /// Returns whether the node was decommissioned and still has its old data directory.
    boolean isDecommissioned() {
        var latest = simulation.quorum().reference().brokers().memberships().get(id);
        return latest != null
                && latest.membership() == BrokerMembership.DECOMMISSIONED
                && latest.directoryId().equals(directoryId);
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

    /// Returns the number of processes started on this machine.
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
            // Handled below, through isDying.
        } catch (LogException | IllegalStateException | IllegalArgumentException e) {
            var isExpected = isDying || (isDiskFailing && e instanceof LogException);
            if (!isExpected) {
                simulation.checker().onUnexpectedException("node " + id, e);
            }
        }
        if (isDying) {
            // Messages sent before the power loss still take effect.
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

    /// Pauses the process, as SIGSTOP does. Incoming messages are queued.
    void pause(long ms) {
        pausedUntilMs = Math.max(pausedUntilMs, simulation.engine().nowMs() + ms);
    }

    /// Resumes the process and cancels any pending disk fault.
    void resume() {
        pausedUntilMs = 0;
        simulation.engine().resume(this);
        disk.inject(_ -> new DiskFault.None());
    }

    /// Kills the process. The page cache survives.
    void crash() {
        if (isUp()) {
            die(false);
        }
    }

    /// Ends the process normally once its current event has finished.
    void exit() {
        isExiting = true;
    }

    /// Crashes the machine, which may lose unflushed data.
    ///
    /// @param isTorn whether to delay the crash until the middle of one of the next disk
    ///   operations, or for 60 ms at most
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

    /// Makes the next flush of a segment fail. The flush loses its data, and the disk reports the
    /// error only once.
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

    /// Returns whether I/O errors on this disk are expected.
    boolean isDiskFailing() {
        return isDiskFailing;
    }

    /// Returns whether the directory is marked as failed, which prevents a start until an operator
    /// clears the marker.
    private boolean hasFailedMarker() {
        return disk.exists(SimNodeStorage.PATH.resolve(DiskFailureMarker.FILE));
    }

    /// Clears the failure marker, if there is one, and restarts the node, as an operator would.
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

    /// Records that the current process has registered with the controller.
    void onRegistered() {
        isRegistered = true;
    }

    /// Returns the disk as it was left by a process before the last registered one, or `null` if
    /// there is none.
    @Nullable SimulatedDisk earlierDisk() {
        return isDiskFailing ? null : earlierDisk;
    }

    /// Replaces the disk with an older copy. The process must be down.
    ///
    /// @param isOfEarlierProcess whether the copy predates the last process
    void restoreDisk(SimulatedDisk earlier, boolean isOfEarlierProcess) {
        simulation.engine().trace("node " + id + " is restored from an old disk");
        disk = earlier.restarted();
        dropOldDisks();
        simulation.checker().onDiskRestored(this, isOfEarlierProcess);
    }

    /// Replaces the disk with an empty one. The process must be down.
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
