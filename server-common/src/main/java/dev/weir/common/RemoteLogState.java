// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

import dev.weir.common.validation.ArgumentChecks;

/// Describes the part of a partition that is in the object store, and names the manifest that lists
/// its objects. It is stored in the cluster metadata, and its size does not depend on the log's.
///
/// @param version increases with every change, also when tiering is disabled and enabled again
/// @param manifestEpoch the leader epoch in the manifest's key
/// @param manifestRandom the random part of the manifest's key
/// @param startOffset the first offset, inclusive; a [DeletionBoundary] may hide further records
/// @param endOffset the end of the uploaded records, exclusive
/// @param lastLeaderEpoch the leader epoch of the last uploaded batch, or -1 if there is none
/// @param sizeBytes the size of the uploaded records, which counts towards `retention.bytes`
/// @param maxTimestampMs the largest timestamp of an uploaded record, or -1 if none has one
public record RemoteLogState(
        long version,
        int manifestEpoch,
        long manifestRandom,
        long startOffset,
        long endOffset,
        int lastLeaderEpoch,
        long sizeBytes,
        long maxTimestampMs) {

    /// The state of a partition that has never had a remote log.
    public static final RemoteLogState NONE = empty(0);

    /// Rejects values outside their range with an [IllegalArgumentException].
    public RemoteLogState {
        ArgumentChecks.atLeast(0, version, "version");
        ArgumentChecks.atLeast(0, manifestEpoch, "manifestEpoch");
        ArgumentChecks.atLeast(0, startOffset, "startOffset");
        ArgumentChecks.atLeast(startOffset, endOffset, "endOffset");
        ArgumentChecks.atLeast(-1, lastLeaderEpoch, "lastLeaderEpoch");
        ArgumentChecks.atLeast(0, sizeBytes, "sizeBytes");
    }

    /// Returns the state of a remote log without records. Both of its offsets are 0.
    public static RemoteLogState empty(long version) {
        return new RemoteLogState(version, 0, 0, 0, 0, -1, 0, -1);
    }

    /// Returns whether the remote log covers no offsets. It then has no manifest.
    public boolean isEmpty() {
        return startOffset == endOffset;
    }
}
