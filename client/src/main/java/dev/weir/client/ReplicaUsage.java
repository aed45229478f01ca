// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.OptionalLong;

/// The disk usage and write rate of one replica of a partition.
public sealed interface ReplicaUsage permits Results.ReplicaUsageImpl {

    /// Returns the partition index.
    int partition();

    /// Returns the node that hosts the replica.
    int nodeId();

    /// Returns the size of all retained records.
    long sizeBytes();

    /// Returns the write rate over the last minute.
    long bytesPerSecond();

    /// Returns the time of the last write in milliseconds since the Unix epoch, or empty if the
    /// replica has no records.
    OptionalLong lastWriteMs();
}
