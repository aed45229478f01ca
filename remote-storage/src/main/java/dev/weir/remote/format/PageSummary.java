// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.nio.ByteBuffer;

/// Describes the unexpired entries of a [ManifestPage]. Retention does not rewrite a page, but
/// replaces its summary with one that starts later.
///
/// @param id the page
/// @param lastLeaderEpoch the leader epoch of the last batch
public record PageSummary(
        ObjectId id,
        long startOffset,
        long endOffset,
        int lastLeaderEpoch,
        long sizeBytes,
        long maxTimestampMs,
        long retentionTimestampMs)
        implements ManifestRange {

    static final int BYTES = ObjectId.BYTES + 44;

    public PageSummary {
        RangeChecks.checkOffsets(startOffset, endOffset);
    }

    /// Returns the name of the page.
    public ObjectName object() {
        return new ObjectName(ObjectKind.PAGE, id);
    }

    static PageSummary readFrom(ByteBuffer in) {
        return new PageSummary(
                ObjectId.readFrom(in),
                in.getLong(),
                in.getLong(),
                in.getInt(),
                in.getLong(),
                in.getLong(),
                in.getLong());
    }

    void writeTo(ByteBuffer out) {
        id.writeTo(out);
        out.putLong(startOffset).putLong(endOffset).putInt(lastLeaderEpoch).putLong(sizeBytes);
        out.putLong(maxTimestampMs).putLong(retentionTimestampMs);
    }
}
