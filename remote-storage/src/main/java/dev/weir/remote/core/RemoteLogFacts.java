// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.common.RemoteLogState;
import dev.weir.remote.format.ObjectId;

/// A leader's view of one of its tiered partitions at one moment. The facts may be outdated: the
/// controller rejects a commit that is based on old ones.
///
/// @param remote the committed state; at least as new as `local`
/// @param isThrottled whether uploads must wait for the node's rate limit
/// @param mayExpire whether the wall clock is trusted
/// @param nowMs the monotonic time
public record RemoteLogFacts(
        RemoteLogState remote,
        LocalLogView local,
        RemoteLogSettings settings,
        boolean isThrottled,
        boolean mayExpire,
        long wallMs,
        long nowMs) {

    /// Returns the id of the committed manifest. The remote log must not be empty.
    public ObjectId manifestId() {
        return ObjectId.manifestOf(remote);
    }

    /// Returns whether some offsets are in neither tier, although they were not deleted on request.
    public boolean hasGap() {
        return !remote.isEmpty()
                && local.startOffset() > Math.max(remote.endOffset(), local.deletedEndOffset());
    }

    /// Returns whether the metadata accounts for the offsets just below the local log. If not, they
    /// have either expired, or were uploaded by commits that a rollback has lost.
    public boolean explainsLocalStart() {
        return local.startOffset() <= Math.max(remote.endOffset(), local.deletedEndOffset());
    }

    /// Returns the offset at which the next upload starts. A new remote log omits expired segments.
    public long uploadOffset() {
        return remote.isEmpty() ? localRetainedOffset() : remote.endOffset();
    }

    /// Estimates the size of the decided records that wait for an upload.
    public long backlogBytes() {
        return settings.isUploading()
                ? local.estimateBytes(uploadOffset(), local.stableOffset())
                : 0;
    }

    /// Returns the offset below which no record is readable, whatever its age.
    public long hiddenEndOffset() {
        return Math.max(remote.startOffset(), local.deletedEndOffset());
    }

    /// Returns where the local log would start under the total retention.
    long localRetainedOffset() {
        return local.retainedStartOffset(settings.totalRetention(), expiryWallMs());
    }

    /// Returns the time against which ages are checked. Nothing is old while the clock is suspect.
    long expiryWallMs() {
        return mayExpire ? wallMs : Long.MIN_VALUE;
    }
}
