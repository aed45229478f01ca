// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

/// Marks how far `DeleteRecords` has deleted a partition. A record is deleted if it is below the
/// boundary's offset and was written in or before the boundary's leader epoch.
///
/// After an unclean election, a later epoch can write new records below that offset. Those records
/// are not deleted. The boundary is stored in the cluster metadata, so every replica applies it,
/// regardless of what its log still contains.
///
/// @param endOffset the end of the deleted range, exclusive; the records below it were committed
/// @param leaderEpoch the leader epoch in which the deletion was decided
public record DeletionBoundary(long endOffset, int leaderEpoch) {

    /// The boundary of a partition from which no records have been deleted.
    public static final DeletionBoundary NONE = new DeletionBoundary(0, 0);

    /// Rejects negative values with an [IllegalArgumentException].
    public DeletionBoundary {
        if (endOffset < 0) {
            throw new IllegalArgumentException("endOffset " + endOffset + " < 0");
        }
        if (leaderEpoch < 0) {
            throw new IllegalArgumentException("leaderEpoch " + leaderEpoch + " < 0");
        }
    }

    /// Returns whether this boundary deletes records that `before` does not.
    public boolean isBeyond(DeletionBoundary before) {
        return leaderEpoch == before.leaderEpoch
                ? endOffset > before.endOffset
                : leaderEpoch > before.leaderEpoch;
    }
}
