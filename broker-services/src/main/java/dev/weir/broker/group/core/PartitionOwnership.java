// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

/// A partition in a member's hands.
///
/// @param assignedEpoch the member epoch that gave it; a commit that knows only older ones is of an
///   earlier possession and refused
/// @param revokedEpoch the member epoch that took it away; 0 while the member may read it. It stays
///   the member's, and nobody else's, until that epoch is acknowledged
public record PartitionOwnership(long assignedEpoch, long revokedEpoch) {

    /// Given now.
    static PartitionOwnership assignedAt(long epoch) {
        return new PartitionOwnership(epoch, 0);
    }

    /// Whether the member may read the partition.
    public boolean isAssigned() {
        return revokedEpoch == 0;
    }

    PartitionOwnership revokedAt(long epoch) {
        return new PartitionOwnership(assignedEpoch, epoch);
    }
}
