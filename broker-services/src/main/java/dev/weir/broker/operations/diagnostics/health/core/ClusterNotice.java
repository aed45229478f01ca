// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.common.StableConstants;

/// An informational message in the cluster's health report, for example that reassignments are
/// running or that an upgrade can be finalized. A notice affects neither the health status nor any
/// alert. Problems are reported as a [ClusterFinding] instead. Immutable.
///
/// @param title one line that describes the situation
/// @param detail one line that gives the consequence or recommends an action
/// @param command a command line that performs that action or shows details; empty if there is none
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
        UPGRADE_NOT_FINALIZED,
        IDLE_GROUP_MISSED_RECORDS,
        IDLE_GROUP_RECORDS_EXPIRING
    }
}
