// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.common.StableConstants;

/// Marks an older copy of a topic that a backup still keeps, and gives the reason: the topic was
/// deleted, or the cluster may have lost records that this copy has.
///
/// @param sequence a number, starting at 1, that distinguishes older copies with the same topic
///   name and backup run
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
