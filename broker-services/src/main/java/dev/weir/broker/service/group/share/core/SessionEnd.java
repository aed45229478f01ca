// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

/// Why a session of a share group ends, which decides what happens to its remaining locks. A
/// delivery attempt is used only if the worker had the record and failed.
///
/// If the client's node hangs, its sessions become [#INTERRUPTED] only when the controller fences
/// the node, that is, marks it as down. Until then, the coordinator cannot tell a hung node from a
/// hung worker. A record whose lock expires before the fencing therefore fails and uses an attempt,
/// even though the worker was not at fault.
public enum SessionEnd {
    /// The worker has stopped in order, or no longer has the records. They are returned at once.
    STOPPED,
    /// The worker has crashed or hangs. Its deliveries have failed.
    FAILED,
    /// The connection to a worker that can resume is lost. It keeps its locks, and has failed if it
    /// lets them expire.
    DISCONNECTED,
    /// The node has ended the session, or has failed. A gRPC worker keeps its locks, because its
    /// handlers still run, and the records are returned if the locks expire. Kafka's consumers
    /// cannot acknowledge in another session, so their records are returned at once.
    INTERRUPTED
}
