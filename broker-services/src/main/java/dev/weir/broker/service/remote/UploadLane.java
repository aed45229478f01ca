// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote;

/// The queues among which an owner's time on the upload threads is divided. After an election,
/// thousands of partitions have small jobs, and the others must not wait for all of them.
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
