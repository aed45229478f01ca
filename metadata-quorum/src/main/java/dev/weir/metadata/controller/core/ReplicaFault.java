// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

/// What is wrong with a replica on a node that lives.
public enum ReplicaFault {
    /// Its log cannot be used: it counts as gone.
    OFFLINE,

    /// Its disk takes no more records, because it is full, and what it has can be read. Nobody
    /// waits for it, and it does not lead, while another member can do without it.
    FULL,

    /// Some of what it stored is not what was written. It does not lead while another member can.
    DAMAGED,
    /// It has records that wait for a flush on a node whose work is late. This counts only if the
    /// node is slow compared with the others. The replica then leaves the ISR, unless the ISR would
    /// fall below `min.insync.replicas`.
    SLOW,

    /// Files of its log are missing or corrupt. It counts as gone, and leaves the ELR as well while
    /// another member can lead, so that it can be refilled.
    LOST,

    /// Its log was quarantined and is being refilled. The quarantined files may hold records that
    /// the new log lacks.
    REFILLING
}
