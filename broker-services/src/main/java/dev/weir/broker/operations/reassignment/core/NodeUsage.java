// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Map;
import java.util.UUID;

/// The disk space and replica sizes that one node reports for the planning of reassignments.
/// Immutable.
///
/// @param disks the total and free space of each data directory, starting with the node's main
///   directory; omits directories whose file system did not respond
/// @param replicas the sizes of the replicas that the node was asked about; omits replicas whose
///   size is not available
public record NodeUsage(List<Disk> disks, Map<TopicIdPartition, Replica> replicas) {
    public NodeUsage {
        disks = List.copyOf(disks);
        replicas = Map.copyOf(replicas);
    }

    /// The file system of one data directory.
    public record Disk(UUID directoryId, String path, long totalBytes, long freeBytes) {}

    /// One replica on the node.
    ///
    /// @param bytesPerSecond the write rate over the last minute
    /// @param isDiskFull whether an append was recently rejected for lack of space
    /// @param isCorrupt whether some of the stored data is known to be corrupt
    public record Replica(
            long sizeBytes, long bytesPerSecond, boolean isDiskFull, boolean isCorrupt) {}
}
