// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import org.jspecify.annotations.Nullable;

/// The offset at which a group resumes in one partition: the committed offset of a consumer group,
/// or the start offset of a share group. Backups store the components under their names.
///
/// @param offset the offset of the next record to consume
/// @param metadata the application's commit metadata; may be empty
/// @param share true for a share group; otherwise null, so that a backup omits the field
public record CommittedOffset(long offset, String metadata, @Nullable Boolean share) {

    /// Creates the offset of a consumer group.
    public CommittedOffset(long offset, String metadata) {
        this(offset, metadata, null);
    }

    /// Creates the offset of a share group.
    public static CommittedOffset ofShareGroup(long startOffset) {
        return new CommittedOffset(startOffset, "", true);
    }

    /// Returns whether the offset belongs to a share group.
    public boolean isShare() {
        return share != null && share;
    }

    /// Returns a copy whose offset does not exceed `limit`.
    public CommittedOffset atMost(long limit) {
        return new CommittedOffset(Math.min(offset, limit), metadata, share);
    }

    /// Returns another offset for the same type of group, without the metadata.
    public CommittedOffset resetTo(long newOffset) {
        return new CommittedOffset(newOffset, "", share);
    }
}
