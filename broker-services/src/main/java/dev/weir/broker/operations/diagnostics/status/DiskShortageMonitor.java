// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.diskspace.DiskSpace;
import dev.weir.time.Scheduler;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/// Reports the shortages that the free bytes of the data directories do not show: a lack of inodes,
/// and a full metadata disk if the metadata directory is on a separate disk.
///
/// Thread-safe; never blocks. The measurements run on a thread of their own, because they never
/// return on a hung disk.
public final class DiskShortageMonitor {
    private static final long INTERVAL_MS = 2_000;

    /// A metadata disk with less free space may be using its ballast.
    private static final long MIN_METADATA_BYTES = 16L << 20;

    private static final int NEARLY_FULL_PERCENT = 10;
    private static final Executor THREADS =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().daemon().name("weir-disk-inodes").factory());

    private final List<Path> dataDirectories;
    private final Path metadataDirectory;
    private final Function<Path, DiskSpace> fileSystem;
    private volatile Optional<NodeProblem> problem = Optional.empty();

    /// @param fileSystem measures the disk of a directory, like [DiskSpace#of]
    public DiskShortageMonitor(
            List<Path> dataDirectories,
            Path metadataDirectory,
            Function<Path, DiskSpace> fileSystem) {
        this.dataDirectories = List.copyOf(dataDirectories);
        this.metadataDirectory = metadataDirectory;
        this.fileSystem = fileSystem;
    }

    /// Measures the disks now, and then regularly until the timers are closed.
    public void start(Scheduler timers) {
        THREADS.execute(() -> measureAndReschedule(timers));
    }

    private void measureAndReschedule(Scheduler timers) {
        problem = measure();
        try {
            var _ = timers.schedule(INTERVAL_MS, () -> start(timers));
        } catch (RejectedExecutionException _) {
            // The node is stopping.
        }
    }

    /// Returns the most severe problem of the last measurement.
    public Optional<NodeProblem> problem() {
        return problem;
    }

    Optional<NodeProblem> measure() {
        var dataDisks = dataDirectories.stream().map(fileSystem).toList();
        var metadataDisk = fileSystem.apply(metadataDirectory);
        var problems = new ArrayList<NodeProblem>();
        for (int i = 0; i < dataDisks.size(); i++) {
            inodeProblem(dataDirectories.get(i), dataDisks.get(i)).ifPresent(problems::add);
        }
        inodeProblem(metadataDirectory, metadataDisk).ifPresent(problems::add);
        // A full data disk is already a finding, and the metadata usually shares one.
        if (metadataDisk.lacksBytes(MIN_METADATA_BYTES)
                && dataDisks.stream().noneMatch(disk -> disk.lacksBytes(MIN_METADATA_BYTES))) {
            problems.add(
                    new NodeProblem(
                            HealthCode.DISK_FULL,
                            "the metadata disk at " + metadataDirectory + " is full",
                            "Free up space there. A voter stops voting once it has used up its"
                                    + " ballast."));
        }
        return problems.stream().min(Comparator.comparing(NodeProblem::severity));
    }

    private static Optional<NodeProblem> inodeProblem(Path directory, DiskSpace disk) {
        boolean isFull = disk.lacksInodes(DiskSpace.RESERVED_INODES);
        if (!isFull && !disk.lacksInodes(disk.totalInodes() / 100 * NEARLY_FULL_PERCENT)) {
            return Optional.empty();
        }
        return Optional.of(
                new NodeProblem(
                        isFull ? HealthCode.DISK_FULL : HealthCode.DISK_NEARLY_FULL,
                        "the disk at %s has only %d of %d inodes free"
                                .formatted(directory, disk.freeInodes(), disk.totalInodes()),
                        "Delete files on that disk, or delete topics. With fewer than "
                                + DiskSpace.RESERVED_INODES
                                + " free inodes, writes that need a new segment are rejected, but"
                                + " reads still work."));
    }
}
