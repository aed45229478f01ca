// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.StableConstants;

/// A problem that a running broker reports to the controller about one of its replicas.
@StableConstants
public enum ReplicaFault {
    /// The log cannot be used. The replica is treated as unavailable.
    OFFLINE,

    /// The disk is full, but existing records can be read. The replica leaves the ISR and gives up
    /// leadership if another member can lead.
    FULL,

    /// Some stored records are corrupt. The replica does not lead if another member can.
    DAMAGED,
    /// The replica has unflushed records on a node whose work is delayed. This takes effect only if
    /// the node is slow compared with the others. The replica then leaves the ISR, unless the ISR
    /// would fall below `min.insync.replicas`.
    SLOW,

    /// Log files are missing or corrupt. The replica is treated as unavailable. If another member
    /// can lead, it also leaves the ELR, so that it can be refilled.
    LOST,

    /// The log was quarantined and is being refilled. The quarantined files may hold records that
    /// the new log lacks.
    REFILLING,

    /// The log ends in invalid bytes, and stays closed until the partition's state records that.
    /// The replica is treated as unavailable.
    TORN_TAIL
}
