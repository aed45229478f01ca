// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem.core;

import dev.weir.common.StableConstants;

import java.util.Arrays;

/// Identifies the kind of a health finding. The names are public and stable: they appear in the
/// API, in `weir cluster health --output json` and in the `code` label of `weir_cluster_findings`.
/// `docs/guides/health.md` describes each. They are sent by name, so their order has no meaning.
@StableConstants
public enum HealthCode {
    // The metadata quorum.
    NO_CONTROLLER,
    CONTROLLER_UNRESPONSIVE,
    VOTER_UNREACHABLE,
    VOTER_ADDRESS_LOOPBACK,
    TOO_FEW_VOTERS,
    METADATA_STALE,
    METADATA_DIVERGED,
    TIMELINE_MISMATCH,

    // Nodes and their addresses.
    NODE_DOWN,
    NODE_UNREACHABLE,
    NODE_STALLED,
    PEER_TLS_FAILED,
    DUPLICATE_ADDRESS,
    DUPLICATE_NODE_ID,
    REGISTRATION_REJECTED,
    CLIENT_ADDRESS_UNREACHABLE,
    REQUESTS_FAILING,
    REPORT_INCOMPLETE,
    GC_OVERLOADED,
    LIMIT_NEARLY_REACHED,
    CLOCK_UNRELIABLE,
    LOG_OUTPUT_FAILING,
    AUDIT_LOG_FAILING,
    CERTIFICATE_EXPIRING,
    TLS_RELOAD_FAILING,

    // Disks.
    DISK_FAILED,
    DISK_FULL,
    DISK_NEARLY_FULL,

    // Partitions and replicas.
    PARTITIONS_OFFLINE,
    PARTITIONS_UNDER_MIN_ISR,
    PARTITIONS_UNDER_REPLICATED,
    HIGH_WATERMARK_STALLED,
    REPLICAS_OFFLINE,
    REPLICAS_CORRUPT,
    REPLICAS_AHEAD,
    REASSIGNMENTS_BLOCKED,

    // Possible losses, which last until an operator acknowledges them.
    POSSIBLE_DATA_LOSS,
    QUORUM_RECOVERED,

    // Retention.
    TOPIC_DEFAULTS_DIFFER,
    TOPIC_DEFAULTS_PENDING,
    ORPHANED_PARTITIONS,
    RECORDS_QUARANTINED,
    COMPACTION_BEHIND,
    REMOTE_READ_FAILING,

    // Uploads to the object store.
    REMOTE_UPLOAD_STUCK,
    REMOTE_LOG_CONFLICT,
    REMOTE_RECORDS_LOST,
    REMOTE_CLEANUP_STUCK,

    // Clients.
    CLIENT_AT_MEMORY_LIMIT,
    OWNER_AT_DISK_LIMIT,

    // Consumer groups.
    GROUP_LAGGING,
    GROUP_WITHOUT_MEMBERS,
    GROUP_MISSED_RECORDS,

    // Share groups.
    DEAD_LETTERS_FAILING,
    SHARE_GROUP_STALLED,
    SHARE_RECORDS_REMOVED,
    SHARE_RECORDS_EXPIRING,
    SHARE_RECORDS_FAILING,
    SHARE_RECORDS_DISCARDED,

    // Transactions.
    TRANSACTION_LONG_OPEN,
    TRANSACTIONAL_IDS_AT_LIMIT,

    // Group and transaction coordinators.
    COORDINATOR_STATE_TOO_LARGE,

    // Schemas.
    SCHEMAS_UNAVAILABLE,

    /// A problem that a newer node reports with a code that this version does not know.
    OTHER;

    /// Returns the code with this name, or [#OTHER] if there is none.
    public static HealthCode parse(String name) {
        return Arrays.stream(values())
                .filter(code -> code.name().equals(name))
                .findFirst()
                .orElse(OTHER);
    }
}
