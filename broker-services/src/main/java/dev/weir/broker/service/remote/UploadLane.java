// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote;

/// Separates the jobs of tiered storage into queues, called *lanes*, so that urgent jobs do not
/// wait behind routine ones. After an election, thousands of partitions have small jobs, and the
/// other partitions must not wait for all of them. An owner's time on the upload threads is
/// therefore divided among the lanes.
public enum UploadLane {
    /// Partitions whose backlog fills an object.
    BACKLOG,
    /// Partitions whose consumers wait for the log start offset.
    START_OFFSET,
    /// All other partitions.
    ROUTINE,
    /// Work for the whole cluster.
    CLUSTER
}
