// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.common.StableConstants;

/// Explains why a backup still keeps an older copy of a topic: either the topic was deleted, or the
/// cluster may have lost records that the copy contains.
///
/// @param sequence a number, starting at 1, that tells older copies apart if they have the same
///   topic name and were written by the same run of `weir backup create`
public record FormerVersion(Cause cause, int sequence) {

    /// The event that ended a version.
    @StableConstants
    public enum Cause {
        /// The topic was deleted.
        DELETED,
        /// The cluster has lost records of this version, or may have.
        DIVERGED
    }
}
