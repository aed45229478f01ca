// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.retention;

import dev.weir.broker.service.admin.model.RetentionImpactQuery;
import dev.weir.common.RemoteLogState;
import dev.weir.log.segment.SegmentInfo;

import java.util.List;

/// Estimates what stricter settings delete from a remote log. It assumes that all records have the
/// same size, so that it needs no manifest.
///
/// @param remote not empty
/// @param segments the leader's local segments, in offset order
record RemoteRetentionImpact(RemoteLogState remote, List<SegmentInfo> segments) {

    long localStartOffset() {
        return segments.isEmpty() ? remote.endOffset() : segments.getFirst().baseOffset();
    }

    /// Returns the exclusive end of the remote records that the change deletes.
    ///
    /// @param firstUnexpiredOffset the first record that is within the new time limit
    long deletedEndOffset(RetentionImpactQuery query, long firstUnexpiredOffset) {
        long end = firstUnexpiredOffset;
        if (query.deletesRemoteLog()) {
            end = localStartOffset();
        } else if (query.retention().bytes() >= 0) {
            long excessBytes =
                    remote.sizeBytes()
                            + SegmentInfo.estimateBytesFrom(segments, remote.endOffset())
                            - query.retention().bytes();
            double share = Math.clamp((double) excessBytes / Math.max(1, remote.sizeBytes()), 0, 1);
            end = Math.max(end, remote.startOffset() + (long) Math.ceil(share * offsetCount()));
        }
        return Math.min(end, remote.endOffset());
    }

    /// Returns the size of the remote records from `startOffset` to `endOffset`, exclusive.
    long sizeBytes(long startOffset, long endOffset) {
        long count = Math.clamp(endOffset - startOffset, 0, offsetCount());
        return Math.round((double) remote.sizeBytes() * count / offsetCount());
    }

    private long offsetCount() {
        return remote.endOffset() - remote.startOffset();
    }
}
