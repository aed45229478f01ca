// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.replica.core.ReplicaStateSnapshot;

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

    /// Returns whether a leader must store the version of its remote log with its current start
    /// offset. Followers receive the result from the leader.
    ///
    /// A log has no version if an earlier version of Weir has set its start offset. It has a higher
    /// one after a rollback. If the remote log nevertheless reaches the local log, it accounts for
    /// all removed records, and they must not count as lost when they expire later.
    static boolean isVersionOutdated(PartitionLog log, ReplicaStateSnapshot state) {
        var remote = state.remote();
        if (remote.isEmpty() || !PartitionReader.isLeading(state)) {
            return false;
        }
        return log.remoteVersion() == 0
                ? remote.startOffset() < log.logStartOffset()
                : log.remoteVersion() > remote.version()
                        && remote.endOffset() >= log.logStartOffset();
    }

    /// Returns the version to store if retention advances the log start offset now.
    static long nextRemoteVersion(PartitionLog log, ReplicaStateSnapshot state) {
        if (existIn(log, state)) {
            return log.remoteVersion();
        }
        return state.remote().isEmpty() ? 0 : state.remote().version();
    }
}
