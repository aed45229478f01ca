// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

/// Records when a consumer group member gained and lost one partition, as two member epochs. The
/// coordinator uses them to reject offset commits from an earlier period of ownership.
///
/// @param assignedEpoch the member epoch that assigned the partition; a commit with an older epoch
///   belongs to an earlier period of ownership and is rejected
/// @param revokedEpoch the member epoch that revoked the partition, or 0 while the member may read
///   it; the member remains the sole owner until it acknowledges that epoch
public record OwnershipEpochs(long assignedEpoch, long revokedEpoch) {

    static OwnershipEpochs assignedAt(long epoch) {
        return new OwnershipEpochs(epoch, 0);
    }

    /// Returns whether the member may read the partition, that is, it has not been revoked.
    public boolean isAssigned() {
        return revokedEpoch == 0;
    }

    OwnershipEpochs revokedAt(long epoch) {
        return new OwnershipEpochs(assignedEpoch, epoch);
    }
}
