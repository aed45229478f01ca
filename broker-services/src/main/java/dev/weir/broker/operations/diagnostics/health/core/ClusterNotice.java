// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.common.StableConstants;

/// Information about a planned operation or a recommended step. Unlike a [ClusterFinding], it is
/// not a problem, and affects neither the health status nor any alert. Immutable.
///
/// @param title the condition, on one line
/// @param detail its consequence or the next step, on one line
/// @param command a command line that takes the step or shows more; empty if there is none
public record ClusterNotice(Code code, String title, String detail, String command) {

    /// The kind of a notice. The names are public and stable; `docs/guides/health.md` describes
    /// each.
    @StableConstants
    public enum Code {
        REASSIGNMENTS_RUNNING,
        NODE_DECOMMISSIONING,
        DECOMMISSION_UNFINISHED,
        NODE_DECOMMISSIONED,
        QUORUM_NOT_FAULT_TOLERANT,
        NODES_NOT_LISTED,
        NODES_WITHOUT_RACK,
        TOO_FEW_RACKS,
        SINGLE_REPLICA_TOPICS,
        TOPICS_WITHOUT_SPARE_REPLICA,
        REPLICAS_SHARE_RACK,
        UPGRADE_NOT_FINALIZED
    }
}
