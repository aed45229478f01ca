// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.checkpoint.CheckpointedOffsets;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.replica.shell.LocalPartition;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Keeps the high watermarks of a data directory's partitions across restarts. It remembers those
/// of the partitions whose logs are not open, and writes all of them to the checkpoint file.
///
/// A checkpoint normally collects only the high watermarks of recently active partitions, and
/// visits all partitions only after a partition has been opened or removed.
///
/// Thread-safe. Only [#checkpoint] blocks.
final class HighWatermarkCheckpointer {
    private final LogDirectory directory;
    private final PartitionTable partitions;

    /// The high watermarks from startup or from the time a log was closed, except those of
    /// partitions whose files are gone.
    private final ConcurrentHashMap<TopicIdPartition, Long> lastKnown;

    @GuardedBy("this")
    private final CheckpointedOffsets stored;

    /// The table's version when all partitions were last written.
    @GuardedBy("this")
    private long storedVersion = Long.MIN_VALUE;

    /// The table's version at the last check for deleted partition files.
    @GuardedBy("this")
    private int lastCheckedVersion;

    /// Reads the checkpoint file.
    HighWatermarkCheckpointer(LogDirectory directory, PartitionTable partitions) {
        this.directory = directory;
        this.partitions = partitions;
        stored =
                new CheckpointedOffsets(
                        OffsetCheckpoint.highWatermarks(directory.disk(), directory.path()));
        lastKnown = new ConcurrentHashMap<>(stored.toMap());
    }

    /// Returns the high watermark of a partition whose log is not open, or 0 if it is unknown.
    long lastKnown(TopicIdPartition id) {
        return lastKnown.getOrDefault(id, 0L);
    }

    /// Remembers the high watermark of a closed partition that stays assigned.
    void onClosed(LocalPartition partition) {
        lastKnown.put(partition.id(), partition.highWatermark());
    }

    void onRemoved(TopicIdPartition id) {
        lastKnown.remove(id);
    }

    /// Writes the file if a high watermark has changed. Durable on return.
    synchronized void checkpoint() {
        int version = partitions.version();
        if (version != storedVersion) {
            stored.replace(collectAll());
            storedVersion = version;
            return;
        }
        var current = new HashMap<TopicIdPartition, Long>();
        for (var partition : partitions.activity().list()) {
            current.put(partition.id(), partition.highWatermark());
        }
        stored.update(current);
    }

    /// Returns the high watermarks of the open partitions, and the last known ones of the others.
    @GuardedBy("this")
    private Map<TopicIdPartition, Long> collectAll() {
        var result = new HashMap<TopicIdPartition, Long>();
        for (var partition : partitions.openPartitions()) {
            result.put(partition.id(), partition.highWatermark());
        }
        var others = new HashMap<>(lastKnown);
        others.keySet().removeAll(result.keySet());
        int version = partitions.version();
        if (version != lastCheckedVersion
                && others.keySet().stream().anyMatch(this::isUnassigned)) {
            lastCheckedVersion = version;
            var onDisk = Set.copyOf(directory.partitions());
            others.keySet().removeIf(id -> isUnassigned(id) && !onDisk.contains(id));
            lastKnown.keySet().removeIf(id -> !others.containsKey(id) && !result.containsKey(id));
        }
        result.putAll(others);
        return result;
    }

    private boolean isUnassigned(TopicIdPartition id) {
        return partitions.get(id) == null;
    }
}
