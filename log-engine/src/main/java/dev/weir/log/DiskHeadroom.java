// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import java.util.UUID;

/// How many more bytes can be appended to `__consumer_offsets` in one data directory before appends
/// are rejected for lack of disk space (ADR 0047). The values date from the last check of the disk,
/// and are negative if the limit is already exceeded.
///
/// @param followerBytes the bytes that follower replicas may still append
/// @param leaderBytes the bytes that leader replicas may still append; at least `followerBytes`
public record DiskHeadroom(UUID directoryId, long followerBytes, long leaderBytes) {

    /// The value of `followerBytes` from which no client needs to be limited.
    public static final long AMPLE_BYTES = 256L << 20;

    /// The headroom of a log that is not open.
    public static final DiskHeadroom UNLIMITED =
            new DiskHeadroom(new UUID(0, 0), Long.MAX_VALUE, Long.MAX_VALUE);
}
