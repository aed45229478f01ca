// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.DiskHeadroom;

import java.util.HashMap;
import java.util.Map;

/// Decides which writes to a coordinator's topic, such as `__consumer_offsets`, are allowed when a
/// disk is nearly full, so that one client cannot use up the remaining space (ADR 0047). An
/// instance covers one disk, a leader's or a follower's, and all of the topic's partitions whose
/// growth that disk limits.
///
/// Writes are counted per *owner*: the authenticated user, or else the client's IP address. An
/// owner's *usage* is the number of bytes that it has written recently. If a request adds state
/// that compaction cannot remove, such as a new key, the state that the owner added earlier also
/// counts as usage.
///
/// Only leader replicas may use the last part of a disk's free space, so leaders have more space
/// left than followers. A request is allowed if it passes either of two tests, which refuse the
/// heaviest writers first:
///
/// - The normal test uses the *spare* space: the space left for followers, minus a safety margin
///   and all owners' recent writes. The request must be at most 1/2 of the spare space, and the
///   owner's usage at most 1/8.
/// - The second test lets *light* owners, which write little, continue when the spare space is
///   gone. It uses the space left for leaders, minus a safety margin. The request plus the owner's
///   usage must be at most 1/256 of that space or 8 KiB, whichever is larger.
///
/// The reserve is finite. If the disks of all replicas are full, more than 100 owners that each add
/// as much state as they may can use up the part for `__consumer_offsets`. Transactions then still
/// end in their topics, but their offsets stay pending. If another program takes the reserve, no
/// transaction can end.
///
/// Not thread-safe: the coordinator runtime locks the instance while a coordinator uses it.
public final class DiskReserveShare {

    private static final int REQUEST_DIVISOR = 2;
    private static final int USAGE_DIVISOR = 8;
    private static final int LIGHT_USAGE_DIVISOR = 256;

    /// The margin of the spare space, as a fraction of the space that only a leader may use. It
    /// lets followers whose disks are equally full still store the writes of light owners.
    private static final double SPARE_MARGIN_FRACTION = 0.5;

    /// The margin that light owners leave, as a fraction of the space that only a leader may use.
    /// It is for the writes that are never refused, such as the end of a transaction.
    private static final double LIGHT_MARGIN_FRACTION = 0.125;

    /// A light owner's share when nothing is left. Its writes then wait for space, and its reads
    /// are served without the record that confirms the leadership.
    private static final int MIN_LIGHT_BYTES = 8 << 10;

    /// The time after which a compaction has removed a replaced record from a full disk.
    private static final long WRITE_LIFETIME_MS = 10_000;

    /// The default retention of tombstones, which count as state.
    private static final long STATE_LIFETIME_MS = 24 * 60 * 60 * 1_000L;

    /// A number of bytes that decays exponentially, and is never negative.
    private final class DecayingBytes {
        private final long lifetimeMs;
        private double bytes;
        private long updatedMs = nowMs;

        DecayingBytes(long lifetimeMs) {
            this.lifetimeMs = lifetimeMs;
        }

        double get() {
            return bytes * StrictMath.exp((double) (updatedMs - nowMs) / lifetimeMs);
        }

        void add(long change) {
            bytes = Math.max(0, get() + change);
            updatedMs = nowMs;
        }
    }

    private final class Usage {
        final DecayingBytes written = new DecayingBytes(WRITE_LIFETIME_MS);
        final DecayingBytes state = new DecayingBytes(STATE_LIFETIME_MS);
    }

    private final Map<ResourceOwner, Usage> byOwner = new HashMap<>();

    /// The usage of all owners. It covers the admitted writes that have not reached the disk yet.
    private DecayingBytes allWritten = new DecayingBytes(WRITE_LIFETIME_MS);

    private long followerBytes = Long.MAX_VALUE;
    private long leaderBytes = Long.MAX_VALUE;
    private long nowMs;
    private long nextSweepMs;

    /// Sets the space that is left. The sizes may be negative.
    ///
    /// @param forFollower what a follower on this disk may still append, in bytes
    /// @param forLeader what a leader on this disk may still append, in bytes
    /// @param timeMs the monotonic time
    public void update(long forFollower, long forLeader, long timeMs) {
        boolean wasLimited = isLimited();
        followerBytes = forFollower;
        leaderBytes = forLeader;
        nowMs = timeMs;
        if (wasLimited != isLimited()) {
            byOwner.clear();
            allWritten = new DecayingBytes(WRITE_LIFETIME_MS);
            nextSweepMs = nowMs;
        } else if (wasLimited && nowMs >= nextSweepMs) {
            byOwner.values().removeIf(usage -> usage.written.get() + usage.state.get() < 1);
            nextSweepMs = nowMs + WRITE_LIFETIME_MS;
        }
    }

    /// Returns `false` if the disk has so much space that callers need not estimate any sizes.
    public boolean isLimited() {
        return followerBytes < DiskHeadroom.AMPLE_BYTES;
    }

    /// Returns whether an owner may write `bytes` now. It may always write none.
    ///
    /// @param addsState whether the write enlarges the compacted log
    public boolean admits(ResourceOwner owner, long bytes, boolean addsState) {
        if (!isLimited() || bytes <= 0) {
            return true;
        }
        var usage = byOwner.get(owner.withoutClientId());
        double usedBytes =
                usage == null ? 0 : usage.written.get() + (addsState ? usage.state.get() : 0);
        long leaderOnlyBytes = leaderBytes - followerBytes;
        double spareBytes =
                followerBytes - leaderOnlyBytes * SPARE_MARGIN_FRACTION - allWritten.get();
        double lastBytes = leaderBytes - leaderOnlyBytes * LIGHT_MARGIN_FRACTION;
        return (bytes <= spareBytes / REQUEST_DIVISOR && usedBytes <= spareBytes / USAGE_DIVISOR)
                || usedBytes + bytes <= Math.max(MIN_LIGHT_BYTES, lastBytes / LIGHT_USAGE_DIVISOR);
    }

    /// Counts a write, whether or not it needed admission.
    ///
    /// @param stateBytes the growth of the compacted log; negative if it shrinks
    public void charge(ResourceOwner owner, long writtenBytes, long stateBytes) {
        if (isLimited() && (writtenBytes != 0 || stateBytes != 0)) {
            var usage = byOwner.computeIfAbsent(owner.withoutClientId(), _ -> new Usage());
            usage.written.add(writtenBytes);
            usage.state.add(stateBytes);
            allWritten.add(writtenBytes);
        }
    }
}
