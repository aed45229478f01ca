// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.Endpoint;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.error.LogException;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.mistakes.model.MistakeTarget;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.replica.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.Optional;

/// A machine in [MistakeSimulation], the simulation of operator mistakes. It has an address, a
/// disk, and the Weir process that runs on it.
final class MistakeMachine implements MistakeTarget {
    static final Path DATA = Path.of("/data");

    private final MistakeCluster cluster;
    private final int id;
    private final boolean isClone;
    private SimulatedDisk disk = emptyDisk();
    private @Nullable ClusterImage metadata;
    private boolean isMetadataRestored;
    private boolean hasRollbackMarker;
    private @Nullable TimelineRelation mismatch;
    private int boot;
    private @Nullable MistakeProcess process;

    /// A snapshot of a machine's volume.
    ///
    /// @param metadata the contents of a voter's metadata log
    record Copy(SimulatedDisk disk, @Nullable ClusterImage metadata, boolean hasRollbackMarker) {}

    /// @param isClone whether another machine has the same node id
    MistakeMachine(MistakeCluster cluster, int id, boolean isClone) {
        this.cluster = cluster;
        this.id = id;
        this.isClone = isClone;
    }

    private static SimulatedDisk emptyDisk() {
        var empty = new SimulatedDisk();
        empty.createDirectories(DATA);
        empty.syncDirectory(Path.of("/"));
        return empty;
    }

    @Override
    public int id() {
        return id;
    }

    boolean isClone() {
        return isClone;
    }

    Endpoint endpoint() {
        return new Endpoint(isClone ? "clone" + id : "node" + id, 9402);
    }

    @Override
    public SimulatedDisk disk() {
        return disk;
    }

    @Override
    public Path dataDir() {
        return DATA;
    }

    @Override
    public boolean hasMetadataFiles() {
        return false;
    }

    @Override
    public void deleteMetadata() {
        storeMetadata(null);
    }

    BootId bootId() {
        return new BootId(endpoint().host() + "-" + boot);
    }

    /// Returns the contents of the metadata log, or empty if the machine has none.
    Optional<ClusterImage> metadata() {
        return Optional.ofNullable(metadata);
    }

    /// Returns whether the metadata log has every entry that this voter has acknowledged.
    boolean hasIntactMetadata() {
        return metadata != null && !isMetadataRestored;
    }

    /// @param image `null` deletes the metadata log
    void storeMetadata(@Nullable ClusterImage image) {
        metadata = image;
        isMetadataRestored = false;
        hasRollbackMarker = false;
    }

    /// Returns whether the metadata directory has the file `rolled-back`.
    boolean hasRollbackMarker() {
        return hasRollbackMarker;
    }

    /// Models `RollbackHalter`. The node does not start again until its metadata is replaced.
    void haltAfterRollback() {
        hasRollbackMarker = true;
        mismatch = TimelineRelation.DIVERGED;
        process().ifPresent(it -> it.halt("observers have proved a rollback"));
    }

    /// Records why the latest process does not use the cluster's metadata.
    ///
    /// @param relation `DIVERGED`, `OTHER_FORMATION`, or `null` if it does use it
    void report(@Nullable TimelineRelation relation) {
        mismatch = relation;
    }

    @Override
    public boolean reports(TimelineRelation relation) {
        return mismatch == relation;
    }

    Optional<MistakeProcess> process() {
        return Optional.ofNullable(process);
    }

    @Override
    public boolean isRunning() {
        return process != null;
    }

    /// Returns whether the controller has unfenced the running process.
    @Override
    public boolean isReady() {
        return process != null && process.isLive();
    }

    /// Starts a process unless one runs. An empty data directory is formatted first.
    void start() {
        if (process != null) {
            return;
        }
        if (hasRollbackMarker) {
            cluster.trace(this + " fails to start: its metadata was rolled back");
            mismatch = TimelineRelation.DIVERGED;
            return;
        }
        cluster.trace(this + " starts");
        mismatch = null;
        try {
            if (LogDirectoryIdentity.read(disk, DATA)
                    instanceof LogDirectoryIdentity.ReadOutcome.Missing) {
                var identity =
                        new LogDirectoryIdentity(MistakeCluster.CLUSTER_ID, id, cluster.uuid());
                DataDirectory.format(disk, DATA, metadataDir(), identity);
            }
            process = new MistakeProcess(cluster, this);
            process.start();
        } catch (StorageException | LogException e) {
            cluster.trace(this + " fails to start: " + e.getMessage());
            crash();
        }
    }

    /// Ends the process. The page cache survives.
    void crash() {
        stop(disk.restarted());
    }

    /// Ends the process, and loses a random part of what was not flushed.
    void cutPower() {
        boot++;
        stop(disk.crashed(CrashPolicy.random(cluster.engine().random.nextLong())));
    }

    /// Cuts the power after some more disk operations. The code that is running then continues on
    /// the previous disk, but can no longer send anything.
    void cutPowerAfter(int operations) {
        var current = disk;
        long last = current.operations() + operations;
        current.observe(
                _ -> {
                    if (current.operations() == last && current.equals(disk)) {
                        cluster.counters().interruptedWrites++;
                        cutPower();
                    }
                });
    }

    private void stop(SimulatedDisk remaining) {
        disk = remaining;
        var last = process;
        process = null;
        if (last != null) {
            cluster.trace(this + " stops");
            cluster.onStopped(last);
        }
    }

    Copy copy() {
        return new Copy(disk.crashed(CrashPolicy.all()), metadata, hasRollbackMarker);
    }

    /// Replaces the volume of a stopped machine.
    void restore(Copy copy) {
        boot++;
        disk = copy.disk().restarted();
        metadata = copy.metadata();
        isMetadataRestored = true;
        hasRollbackMarker = copy.hasRollbackMarker();
    }

    @Override
    public void wipe() {
        restore(new Copy(emptyDisk(), null, false));
    }

    @Override
    public String toString() {
        return endpoint().host();
    }
}
