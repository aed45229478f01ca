// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.clock.core;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/// Decides whether a node's wall clock is reliable enough for time-based deletion. A clock that is
/// a month ahead would delete all data within a minute, whereas keeping data an hour longer is
/// harmless.
///
/// The clock must pass two checks:
///
/// - It must not be more than [#MAX_SKEW_MS] ahead of its last trusted reading plus the monotonic
///   time elapsed since. After a restart, the last persisted reading is used. A jump that lasts for
///   [#JUMP_GRACE_MS] is accepted.
/// - It must be within [#MAX_SKEW_MS] of a majority of the nodes that recently reported their time,
///   counting this node. With three nodes, only the outlier stops deleting. If two nodes disagree,
///   either may be wrong, so both stop.
///
/// Not thread-safe.
public final class ClockAnomalyDetector {

    /// The largest clock difference that counts as drift rather than a fault.
    public static final long MAX_SKEW_MS = 60 * 60 * 1_000L;

    /// How long deletion stays suspended after a jump, to give an operator time to notice it.
    public static final long JUMP_GRACE_MS = 60 * 60 * 1_000L;

    /// How long a peer's last reported time is taken into account.
    static final long PEER_SAMPLE_TTL_MS = 10 * 60 * 1_000L;

    /// A peer's wall-clock time, stored as an offset from this node's monotonic clock.
    private record PeerSample(long offsetMs, long atMs) {}

    private final TreeMap<Integer, PeerSample> peers = new TreeMap<>();
    private boolean hasTrustedTime;
    private long trustedWallMs;
    private long trustedAtMs;

    /// The monotonic time at which the current forward jump was first detected.
    private OptionalLong aheadSinceMs = OptionalLong.empty();

    /// @param lastWallMs the last trusted wall-clock time before this start of the node; empty if
    ///   there is none
    /// @param nowMs the current monotonic time
    public ClockAnomalyDetector(OptionalLong lastWallMs, long nowMs) {
        hasTrustedTime = lastWallMs.isPresent();
        trustedWallMs = lastWallMs.orElse(0);
        trustedAtMs = nowMs;
    }

    /// Records the wall-clock time that another node reported.
    ///
    /// @param atMs this node's monotonic time at which the peer's clock showed `wallMs`
    public void onPeerTime(int nodeId, long wallMs, long atMs) {
        peers.put(nodeId, new PeerSample(wallMs - atMs, atMs));
    }

    /// Runs both checks and returns the anomaly, or empty if time-based deletion may proceed.
    ///
    /// @param wallMs this node's wall-clock time
    /// @param nowMs the current monotonic time
    public Optional<ClockAnomaly> check(long wallMs, long nowMs) {
        peers.values().removeIf(sample -> nowMs - sample.atMs > PEER_SAMPLE_TTL_MS);
        var jump = detectJump(wallMs, nowMs);
        var skew = detectSkew(wallMs, nowMs);
        return skew.isPresent() ? skew : jump;
    }

    /// Returns the last trusted wall-clock time, which the caller persists for the next start.
    public long trustedWallMs() {
        return trustedWallMs;
    }

    private Optional<ClockAnomaly> detectJump(long wallMs, long nowMs) {
        var aheadMs = wallMs - (trustedWallMs + nowMs - trustedAtMs);
        if (hasTrustedTime && aheadMs > MAX_SKEW_MS) {
            var sinceMs = aheadSinceMs.orElse(nowMs);
            aheadSinceMs = OptionalLong.of(sinceMs);
            var remainingMs = sinceMs + JUMP_GRACE_MS - nowMs;
            if (remainingMs > 0) {
                return Optional.of(new ClockAnomaly.ForwardJump(aheadMs, remainingMs));
            }
        }
        hasTrustedTime = true;
        trustedWallMs = wallMs;
        trustedAtMs = nowMs;
        aheadSinceMs = OptionalLong.empty();
        return Optional.empty();
    }

    private Optional<ClockAnomaly> detectSkew(long wallMs, long nowMs) {
        var skewed = new TreeMap<Integer, Long>();
        peers.forEach(
                (nodeId, sample) -> {
                    var aheadMs = sample.offsetMs + nowMs - wallMs;
                    if (Math.abs(aheadMs) > MAX_SKEW_MS) {
                        skewed.put(nodeId, aheadMs);
                    }
                });
        var all = peers.size() + 1;
        var near = all - skewed.size();
        return 2 * near > all ? Optional.empty() : Optional.of(new ClockAnomaly.PeerSkew(skewed));
    }
}
