// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.OptionalLong;

/// The disk usage and write rate of one replica of a partition.
///
/// @param partition the partition index
/// @param nodeId the node that hosts the replica
/// @param sizeBytes the size of all retained records
/// @param bytesPerSecond the write rate over the last minute
/// @param lastWriteMs the time of the last write in milliseconds since the Unix epoch, or empty if
///   the replica has no records
public record ReplicaUsage(
        int partition, int nodeId, long sizeBytes, long bytesPerSecond, OptionalLong lastWriteMs) {

    static ReplicaUsage of(dev.weir.api.v1.ReplicaUsage usage) {
        return new ReplicaUsage(
                usage.getPartition(),
                usage.getNodeId(),
                usage.getSizeBytes(),
                usage.getBytesPerSecond(),
                usage.hasLastWriteMs()
                        ? OptionalLong.of(usage.getLastWriteMs())
                        : OptionalLong.empty());
    }
}
