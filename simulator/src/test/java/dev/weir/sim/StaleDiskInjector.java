// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.log.sim.SimulatedDisk;

import org.jspecify.annotations.Nullable;

import java.util.SplittableRandom;

/// Restores a stopped node's disk from an older copy, as a restore from a backup would, but always
/// leaves an intact replica.
///
/// During the random faults it uses copies from an earlier process of the node, which the cluster
/// can detect. A copy taken while the current process ran is undetectable, so it is tested in a
/// final phase in which all nodes restart: the stale node may lead briefly, but the records that
/// the other replicas know to be committed must survive.
///
/// It uses an independent random stream, so other seeds are unaffected.
final class StaleDiskInjector {

    private static final int BACKUP_INTERVAL_MS = 200;

    /// Long enough for every node to checkpoint its high watermarks.
    private static final long QUIET_MS = 4_000;

    private static final long END_MS = ClusterSimulationPlan.END_MS + QUIET_MS + 20_000;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SplittableRandom random;
    private final boolean isDuringFaults;
    private final boolean isAtEnd;
    private final SimNode backedUpNode;
    private @Nullable SimulatedDisk backup;
    private long backupRunId;

    StaleDiskInjector(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.random = engine.independentRandom(6);
        var part = random.nextInt(8);
        this.isDuringFaults = part < 4;
        this.isAtEnd = part == 4 && simulation.plan().minInsync() > 1;
        this.backedUpNode = simulation.node(1 + random.nextInt(simulation.plan().nodes()));
    }

    void start() {
        if (isDuringFaults) {
            engine.schedule(5_000 + random.nextInt(5_000), "old disk", this::restoreOldDisk);
        }
        if (isAtEnd) {
            engine.schedule(5_000, "backup", this::takeBackup);
        }
    }

    private void restoreOldDisk() {
        if (!simulation.net().isFaulty()) {
            return;
        }
        engine.schedule(500 + random.nextInt(5_000), "old disk", this::restoreOldDisk);
        var node = simulation.node(1 + random.nextInt(simulation.plan().nodes()));
        var earlier = node.earlierDisk();
        if (earlier != null && simulation.checker().mayLoseDisk(node)) {
            node.losePower(false);
            node.restoreDisk(earlier, true);
            engine.schedule(random.nextInt(3_000), "start", node::start);
        }
    }

    /// Copies the disk, keeping the first copy taken during the current process.
    private void takeBackup() {
        if (!simulation.net().isFaulty()) {
            return;
        }
        engine.schedule(BACKUP_INTERVAL_MS, "backup", this::takeBackup);
        if (backedUpNode.isUp()
                && !backedUpNode.isDiskFailing()
                && backedUpNode.runId() != backupRunId) {
            backup = backedUpNode.disk().restarted();
            backupRunId = backedUpNode.runId();
        }
    }

    /// Runs the final phase and checks its result, if the seed has it.
    void finish() {
        var disk = backup;
        if (disk == null || backedUpNode.runId() != backupRunId) {
            return;
        }
        run(engine.nowMs() + QUIET_MS);
        simulation.nodes().forEach(SimNode::crash);
        backedUpNode.restoreDisk(disk, false);
        for (var node : simulation.nodes()) {
            engine.schedule(node == backedUpNode ? 0 : random.nextInt(150), "start", node::start);
        }
        run(END_MS);
        if (simulation.checker().violation() == null) {
            simulation.checker().checkFinalState();
        }
    }

    private void run(long endMs) {
        while (simulation.checker().violation() == null && engine.step(endMs)) {
            simulation.checker().afterEachEvent();
        }
    }
}
