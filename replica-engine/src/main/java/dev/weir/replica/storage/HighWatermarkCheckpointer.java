// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.CheckpointedOffsets;

import java.util.HashMap;

/// Writes the high watermarks of a data directory's partitions to its checkpoint file. It normally
/// collects only those of recently active partitions, and visits all partitions only after a
/// partition has been opened or removed.
///
/// Thread-safe.
final class HighWatermarkCheckpointer {
    private final DirectoryPartitionRegistry partitions;

    @GuardedBy("this")
    private final CheckpointedOffsets stored;

    /// The registry's version when all partitions were last written.
    @GuardedBy("this")
    private long storedVersion = Long.MIN_VALUE;

    HighWatermarkCheckpointer(CheckpointedOffsets stored, DirectoryPartitionRegistry partitions) {
        this.stored = stored;
        this.partitions = partitions;
    }

    /// Writes the file if a high watermark has changed. Durable on return.
    synchronized void checkpoint() {
        int version = partitions.version();
        if (version != storedVersion) {
            stored.replace(partitions.highWatermarks());
            storedVersion = version;
            return;
        }
        var current = new HashMap<TopicIdPartition, Long>();
        for (var partition : partitions.activity().list()) {
            current.put(partition.id(), partition.highWatermark());
        }
        stored.update(current);
    }
}
