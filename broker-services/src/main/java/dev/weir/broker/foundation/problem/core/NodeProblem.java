// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem.core;

/// A condition that a component detected on its own node and that needs an operator. Immutable.
///
/// A `BROKEN` problem makes the cluster unhealthy and holds up `weir cluster health --wait`. A
/// `DEGRADED` one makes it degraded, and holds up a rolling restart only if `docs/guides/health.md`
/// says so for its code.
///
/// @param message what is wrong, on one line; shown after "Node N: "
/// @param remedy what the operator should do, in complete sentences on one line
public record NodeProblem(HealthCode code, Severity severity, String message, String remedy) {

    /// Returns whether the message may name topics, so that only a caller who may describe all of
    /// them sees it. The messages of other codes, and all remedies, must not name a client's topic.
    public boolean mayNameTopics() {
        return code == HealthCode.METADATA_DIVERGED
                || code == HealthCode.OWNER_AT_DISK_LIMIT
                || code == HealthCode.REMOTE_UPLOAD_STUCK
                || code == HealthCode.REMOTE_LOG_CONFLICT
                || code == HealthCode.REMOTE_RECORDS_LOST
                || code == HealthCode.REMOTE_CLEANUP_STUCK
                || code == HealthCode.REMOTE_READ_FAILING
                || code == HealthCode.COMPACTION_BEHIND
                || code == HealthCode.OTHER;
    }
}
