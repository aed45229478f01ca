// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.common.StableConstants;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Explains why a backup keeps a copy of a topic that differs from the cluster's.
///
/// @param sequence a number, starting at 1, that tells versions apart whose labels would otherwise
///   be equal
/// @param removals for [Cause#REMOVED], the removed records, oldest first; otherwise null
public record FormerVersion(Cause cause, int sequence, @Nullable List<Removal> removals) {

    /// The event that ended a version.
    @StableConstants
    public enum Cause {
        /// The topic was deleted.
        DELETED,
        /// The cluster has lost records of this version, or may have.
        DIVERGED,
        /// DeleteRecords or a shortened retention removed the first records of this version.
        REMOVED
    }

    public FormerVersion {
        removals = removals == null ? null : List.copyOf(removals);
    }

    /// Describes a deleted or diverged version.
    public FormerVersion(Cause cause, int sequence) {
        this(cause, sequence, null);
    }

    /// Returns a copy with another sequence number.
    public FormerVersion numbered(int newSequence) {
        return new FormerVersion(cause, newSequence, removals);
    }
}
