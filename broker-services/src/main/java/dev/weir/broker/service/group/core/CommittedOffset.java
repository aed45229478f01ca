// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;
import java.util.OptionalLong;

/// An offset that a consumer group has committed for one partition.
///
/// @param offset the offset of the next record to read. Kafka clients may commit a negative value,
///   which is stored and returned to them, but counts as no commit everywhere else
/// @param leaderEpoch the leader epoch of the last consumed record, if the client sent it
/// @param metadata free-form text supplied by the client
/// @param committedAtMs the commit time, in milliseconds since the Unix epoch
/// @param skipped what the group has missed in the partition. The coordinator carries it from one
///   commit to the next
public record CommittedOffset(
        long offset,
        OptionalInt leaderEpoch,
        String metadata,
        long committedAtMs,
        SkippedRange skipped) {

    /// Creates the offset that a client commits.
    public CommittedOffset(
            long offset, OptionalInt leaderEpoch, String metadata, long committedAtMs) {
        this(offset, leaderEpoch, metadata, committedAtMs, SkippedRange.NONE);
    }

    /// Creates a committed offset without a leader epoch.
    public CommittedOffset(long offset, String metadata, long committedAtMs) {
        this(offset, OptionalInt.empty(), metadata, committedAtMs);
    }

    /// Returns whether the offset is a position in the log, that is, not negative.
    public boolean isPosition() {
        return offset >= 0;
    }

    /// Returns this commit with an offset that does not exceed `limit`.
    public CommittedOffset atMost(long limit) {
        return new CommittedOffset(
                Math.min(offset, limit), leaderEpoch, metadata, committedAtMs, skipped);
    }

    /// Returns this commit without its leader epoch.
    public CommittedOffset withoutEpoch() {
        return new CommittedOffset(offset, OptionalInt.empty(), metadata, committedAtMs, skipped);
    }

    /// Returns this commit with another range of skipped records.
    public CommittedOffset withSkipped(SkippedRange range) {
        return range.equals(skipped)
                ? this
                : new CommittedOffset(offset, leaderEpoch, metadata, committedAtMs, range);
    }

    CommittedOffset committedAt(long wallMs) {
        return new CommittedOffset(offset, leaderEpoch, metadata, wallMs, skipped);
    }

    /// Returns the offset of a commit, or empty if there is none or it is not a
    /// [position][#isPosition].
    public static OptionalLong position(@Nullable CommittedOffset committed) {
        return committed != null && committed.isPosition()
                ? OptionalLong.of(committed.offset())
                : OptionalLong.empty();
    }
}
