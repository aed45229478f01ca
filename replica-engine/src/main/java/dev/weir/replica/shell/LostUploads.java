// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

/// Detects that the metadata has lost a partition's uploads, as it can in a quorum recovery (ADR
/// 0066). The uploaded records would then seem to have expired, and consumers would skip them.
///
/// A log stores with its start offset the version of the remote log that had the removed records.
/// Versions never decrease, even if tiering is disabled, so a leader whose metadata has a lower one
/// was rolled back. A follower's metadata may merely be behind. Stateless.
final class LostUploads {

    private LostUploads() {}

    /// Returns whether the log was shortened in favor of a remote log that `state` does not know.
    /// Deleting the records below the local log ends that condition. Thread-safe.
    static boolean existIn(PartitionLog log, ReplicaStateSnapshot state) {
        return state.remote().isEmpty()
                && log.logStartOffset() > state.deletedEndOffset()
                && log.remoteVersion() > state.remote().version();
    }

    /// Returns whether the remote log has records below a log that has stored no version. An
    /// earlier release of Weir has then set its start offset.
    static boolean isVersionMissing(PartitionLog log, ReplicaStateSnapshot state) {
        return !state.remote().isEmpty()
                && state.remote().startOffset() < log.logStartOffset()
                && log.remoteVersion() == 0;
    }

    /// Returns whether a remote log that is older than the stored version reaches the local log.
    /// After a rollback, it then accounts for all removed records, and its version must be stored.
    /// They would otherwise count as lost when they expire.
    static boolean isCoveredByOlderVersion(PartitionLog log, ReplicaStateSnapshot state) {
        return !state.remote().isEmpty()
                && state.remote().version() < log.remoteVersion()
                && state.remote().endOffset() >= log.logStartOffset();
    }

    /// Returns the version to store if retention advances the log start offset now.
    static long nextRemoteVersion(PartitionLog log, ReplicaStateSnapshot state) {
        if (existIn(log, state)) {
            return log.remoteVersion();
        }
        return state.remote().isEmpty() ? 0 : state.remote().version();
    }
}
