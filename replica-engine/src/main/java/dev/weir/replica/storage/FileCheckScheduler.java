// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.LogDirectory;
import dev.weir.log.disk.Disk;
import dev.weir.replica.shell.LocalPartition;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// Schedules the periodic checks that detect whether segment files were unexpectedly deleted,
/// replaced or truncated. A check costs one system call per segment, so a data directory with many
/// partitions does not check all of them in every round:
///
/// - Active partitions are *polled*: they are checked in every round.
/// - Idle partitions are *watched*: they are checked when the operating system reports a change to
///   their files. If a watch cannot be set up, the partition is polled instead.
///
/// The operating system does not report every change, for example a file system that is mounted
/// over the directory. Each round therefore also checks a few watched partitions. If one of them
/// fails the check, all partitions are checked.
///
/// Until the next check, records can be written to a deleted file and acknowledged. The node
/// restores them through its open file descriptor, unless the process dies first. The deletion of a
/// segment that was written entirely in the last second before a crash cannot be detected, because
/// no checkpoint shows that it existed.
///
/// Thread-safe. All methods may block on the disk.
final class FileCheckScheduler implements AutoCloseable {
    /// Up to this number of partitions, polling costs too little to start a watcher.
    static final int MAX_PARTITIONS_WITHOUT_WATCHER = 32;

    /// The number of segments after which a round stops checking watched partitions.
    static final int WATCHED_SEGMENTS_PER_ROUND = 4;

    /// The same for polled partitions. The next round continues with the next partition.
    private static final int POLLED_SEGMENTS_PER_ROUND = 10_000;

    private final LogDirectory directory;
    private final PartitionTable partitions;

    /// Least recently checked first.
    @GuardedBy("this")
    private final LinkedHashSet<LocalPartition> polled = new LinkedHashSet<>();

    /// By directory, least recently checked first.
    @GuardedBy("this")
    private final LinkedHashMap<Path, LocalPartition> watched = new LinkedHashMap<>();

    @GuardedBy("this")
    private Optional<Disk.Watcher> watcher = Optional.empty();

    @GuardedBy("this")
    private boolean mayStartWatcher = true;

    FileCheckScheduler(LogDirectory directory, PartitionTable partitions) {
        this.directory = directory;
        this.partitions = partitions;
    }

    /// Polls these partitions until they are idle. Call it with every checkpoint, so that it misses
    /// no active partition, and few of their own writes are reported.
    synchronized void pollAll(List<LocalPartition> active) {
        for (var partition : active) {
            if (polled.add(partition) && watched.remove(pathOf(partition)) != null) {
                watcher.orElseThrow().unwatch(pathOf(partition));
            }
        }
    }

    /// Runs one round.
    ///
    /// @param isIntact checks the files of a partition
    synchronized void runRound(Predicate<LocalPartition> isIntact) {
        pollAll(partitions.activity().list());
        if (mayStartWatcher && polled.size() > MAX_PARTITIONS_WITHOUT_WATCHER) {
            mayStartWatcher = false;
            watcher = directory.disk().watcher(directory.path());
        }
        for (var path : watcher.map(Disk.Watcher::takeChanged).orElse(List.of())) {
            var partition = watched.remove(path);
            if (partition != null) {
                polled.addFirst(partition);
            }
        }
        checkWatched(isIntact);
        checkPolled(isIntact);
    }

    @GuardedBy("this")
    private void checkWatched(Predicate<LocalPartition> isIntact) {
        for (int left = watched.size(), segments = 0;
                left > 0 && segments < WATCHED_SEGMENTS_PER_ROUND;
                left--) {
            var oldest = watched.firstEntry();
            var partition = oldest.getValue();
            watched.putLast(oldest.getKey(), partition);
            segments += partition.log().segments().size();
            if (!partitions.isRegistered(partition)) {
                pollAll(List.of(partition));
            } else if (!isIntact.test(partition)) {
                pollAll(List.copyOf(watched.values()));
                return;
            }
        }
    }

    @GuardedBy("this")
    private void checkPolled(Predicate<LocalPartition> isIntact) {
        boolean mayWatch = watcher.isPresent();
        for (int left = polled.size(), segments = 0;
                left > 0 && segments < POLLED_SEGMENTS_PER_ROUND;
                left--) {
            var partition = polled.removeFirst();
            boolean isIdle = partitions.activity().isIdle(partition);
            int count = partition.log().segments().size();
            if (!partitions.isRegistered(partition) || (isIdle && count == 0)) {
                continue;
            }
            // The watch begins before the last check, so that no change falls between them.
            if (isIdle && mayWatch && watcher.orElseThrow().tryWatch(pathOf(partition))) {
                watched.put(pathOf(partition), partition);
            } else {
                // After one failure, the limit of watches has probably been reached.
                mayWatch &= !isIdle;
                polled.add(partition);
            }
            segments += count;
            var _ = isIntact.test(partition);
        }
    }

    private Path pathOf(LocalPartition partition) {
        return directory.path().resolve(partition.id().directoryName());
    }

    @Override
    public synchronized void close() {
        watcher.ifPresent(Disk.Watcher::close);
        watcher = Optional.empty();
        mayStartWatcher = false;
        watched.clear();
    }
}
