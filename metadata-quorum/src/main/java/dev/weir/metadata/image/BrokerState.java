// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.metadata.record.BrokerRegistration;

import org.pcollections.PSortedSet;

import java.util.UUID;

/// A broker's registration and status in the cluster metadata.
///
/// @param isFenced whether the broker has no live session, and so cannot lead or join an ISR
/// @param isShuttingDown whether the broker is in controlled shutdown, and so receives no new
///   leaderships
/// @param failedDirectories the log directories that had an I/O error or were missing, and have not
///   been restored
public record BrokerState(
        BrokerRegistration registration,
        boolean isFenced,
        boolean isShuttingDown,
        PSortedSet<UUID> failedDirectories) {

    public int nodeId() {
        return registration.nodeId();
    }

    /// Returns whether at least one log directory has not failed, so that the broker can be
    /// assigned new replicas.
    public boolean hasUsableDirectory() {
        return !failedDirectories.containsAll(registration.directories());
    }

    /// Returns the id of the currently registered process.
    public UUID incarnation() {
        return registration.incarnation();
    }
}
