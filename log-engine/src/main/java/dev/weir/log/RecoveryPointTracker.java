// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.CheckpointedOffsets;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.disk.Disk;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Tracks the open logs of one data directory, and stores each log's recovery point: the offset
/// below which recovery may rely on its records being durable.
///
/// One lock covers both, so that a checkpoint never stores a recovery point for a log that was
/// deleted or truncated meanwhile. Thread-safe; methods block while the checkpoint file is written.
final class RecoveryPointTracker {

    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final CheckpointedOffsets stored;

    @GuardedBy("lock")
    private final Map<TopicIdPartition, PartitionLog> openLogs = new TreeMap<>();

    /// The recovery points of the logs that were closed since the last checkpoint.
    @GuardedBy("lock")
    private final Map<TopicIdPartition, Long> closedEndOffsets = new TreeMap<>();

    /// See [LogDirectory#announceDeletion].
    private final Set<TopicIdPartition> announcedDeletions = ConcurrentHashMap.newKeySet();

    /// Reads the checkpoint file of a data directory.
    RecoveryPointTracker(Disk disk, Path path) {
        this.stored = new CheckpointedOffsets(OffsetCheckpoint.recoveryPoints(disk, path));
    }

    /// Returns the offset below which the partition was durable at the last checkpoint, or 0.
    long get(TopicIdPartition partition) {
        lock.lock();
        try {
            return stored.get(partition);
        } finally {
            lock.unlock();
        }
    }

    /// Durably lowers the recovery point to `offset` if it is higher. The log must lower its
    /// durable end offset first, so that a concurrent checkpoint cannot raise the recovery point
    /// again.
    void lower(TopicIdPartition partition, long offset) {
        lock.lock();
        try {
            if (stored.get(partition) > offset) {
                stored.update(Map.of(partition, offset));
            }
        } finally {
            lock.unlock();
        }
    }

    /// Raises the recovery point of a closed log to at least `offset`, so that recovery rejects the
    /// log if it ends below that offset. Durable on return.
    ///
    /// @return the resulting recovery point
    long raise(TopicIdPartition partition, long offset) {
        lock.lock();
        try {
            if (openLogs.containsKey(partition)) {
                throw new IllegalStateException(
                        "cannot raise the recovery point of "
                                + partition
                                + " while its log is open");
            }
            long known = Math.max(get(partition), closedEndOffsets.getOrDefault(partition, 0L));
            stored.update(Map.of(partition, Math.max(known, offset)));
            closedEndOffsets.remove(partition);
            return Math.max(known, offset);
        } finally {
            lock.unlock();
        }
    }

    /// Replaces the recovery points of logs that are not open yet. Durable on return.
    void store(Map<TopicIdPartition, Long> offsets) {
        lock.lock();
        try {
            stored.update(offsets);
        } finally {
            lock.unlock();
        }
    }

    /// Registers a log, and returns the number of open logs.
    int onLogOpened(PartitionLog log) {
        lock.lock();
        try {
            closedEndOffsets.remove(log.partition());
            announcedDeletions.remove(log.partition());
            if (openLogs.putIfAbsent(log.partition(), log) != null) {
                throw new IllegalStateException(
                        "the log of " + log.partition() + " is already open");
            }
            return openLogs.size();
        } finally {
            lock.unlock();
        }
    }

    /// Keeps the recovery point of a log for the next checkpoint.
    void onLogClosed(PartitionLog log) {
        lock.lock();
        try {
            if (openLogs.remove(log.partition(), log)) {
                closedEndOffsets.put(log.partition(), log.recoveryPoint());
            }
        } finally {
            lock.unlock();
        }
    }

    Optional<PartitionLog> openLog(TopicIdPartition partition) {
        lock.lock();
        try {
            return Optional.ofNullable(openLogs.get(partition));
        } finally {
            lock.unlock();
        }
    }

    List<PartitionLog> openLogs() {
        lock.lock();
        try {
            return List.copyOf(openLogs.values());
        } finally {
            lock.unlock();
        }
    }

    /// Does not block.
    void announceDeletion(TopicIdPartition partition) {
        announcedDeletions.add(partition);
    }

    /// Closes a partition's log if it is open, and removes its recovery point.
    void detach(TopicIdPartition partition) {
        lock.lock();
        try {
            closedEndOffsets.remove(partition);
            var log = openLogs.remove(partition);
            if (log != null) {
                log.closeWithoutFlush();
            }
            // Clear the recovery point first. Otherwise recovery after a crash would report durable
            // records as missing.
            if (stored.get(partition) > 0) {
                var cleared = new HashMap<>(Map.of(partition, 0L));
                announcedDeletions.forEach(each -> cleared.put(each, 0L));
                stored.update(cleared);
            }
            announcedDeletions.remove(partition);
        } finally {
            lock.unlock();
        }
    }

    /// Stores the recovery points of the given logs and of those that were closed.
    ///
    /// @param flushEpochs called, without the lock, with the partitions that are about to get their
    ///   first recovery point
    void checkpoint(List<PartitionLog> logs, Consumer<Set<TopicIdPartition>> flushEpochs) {
        var changed = withNewRecoveryPoint(logs);
        var unflushed = firstRecoveryPoints(changed);
        flushEpochs.accept(unflushed);
        lock.lock();
        try {
            var offsets = currentRecoveryPoints(changed);
            logs.forEach(PartitionLog::settle);
            var isFirst = isFirstRecoveryPoint();
            offsets.entrySet()
                    .removeIf(point -> isFirst.test(point) && !unflushed.contains(point.getKey()));
            stored.update(offsets);
            closedEndOffsets.keySet().removeAll(offsets.keySet());
        } finally {
            lock.unlock();
        }
    }

    private List<PartitionLog> withNewRecoveryPoint(List<PartitionLog> logs) {
        return logs.stream().filter(log -> log.recoveryPoint() != get(log.partition())).toList();
    }

    /// Returns the partitions that are about to get their first recovery point.
    private Set<TopicIdPartition> firstRecoveryPoints(List<PartitionLog> logs) {
        lock.lock();
        try {
            return currentRecoveryPoints(logs).entrySet().stream()
                    .filter(isFirstRecoveryPoint())
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toCollection(TreeSet::new));
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private Predicate<Map.Entry<TopicIdPartition, Long>> isFirstRecoveryPoint() {
        var points = stored;
        return point -> point.getValue() > 0 && points.get(point.getKey()) == 0;
    }

    @GuardedBy("lock")
    private Map<TopicIdPartition, Long> currentRecoveryPoints(List<PartitionLog> logs) {
        var offsets = new HashMap<>(closedEndOffsets);
        for (var log : logs) {
            // A log that was deleted meanwhile must not get its recovery point back.
            if (log.equals(openLogs.get(log.partition()))
                    && !announcedDeletions.contains(log.partition())) {
                offsets.put(log.partition(), log.recoveryPoint());
            }
        }
        return offsets;
    }
}
