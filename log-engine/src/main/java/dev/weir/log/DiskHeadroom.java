// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import java.util.UUID;

/// The space that a data directory has left for `__consumer_offsets`, as of the last check of its
/// disk (ADR 0047). A size is negative if the disk usage is already above the limit for appends to
/// that topic.
///
/// @param followerBytes what a follower may still append
/// @param leaderBytes what a leader may still append; at least `followerBytes`
public record DiskHeadroom(UUID directoryId, long followerBytes, long leaderBytes) {

    /// The value of `followerBytes` from which no client needs to be limited.
    public static final long AMPLE_BYTES = 256L << 20;

    /// The headroom of a log that is not open.
    public static final DiskHeadroom UNLIMITED =
            new DiskHeadroom(new UUID(0, 0), Long.MAX_VALUE, Long.MAX_VALUE);
}
