// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

/// Selects one of the two replication streams (lanes) between a pair of nodes. Each lane has its
/// own connection, so that a replica that is catching up never delays the in-sync replicas.
public enum ReplicationLane {
    /// The lane for replicas that are in the ISR, or have caught up and are about to join it.
    IN_SYNC,
    /// The lane for replicas that are still catching up.
    CATCHING_UP
}
