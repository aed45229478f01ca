// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.clock.core;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/// Decides whether a node may delete what its wall clock says is old. A clock that is wrong by a
/// month would delete everything within a minute; to keep too much for an hour costs nothing.
///
/// Two things are compared, and both have to be in order:
///
/// - the clock with itself: it may not be more than [#MAX_SKEW_MS] later than it was, with the time
///   since then added by the monotonic clock. Of a start: than the last time that is written down.
///   Once it has stayed there for [#JUMP_GRACE_MS] it is believed.
/// - the clock with those of the other nodes: more than half of all that are heard, this one
///   included, must be near. So the odd one out of three stops deleting and the others go on; of
///   two that differ nobody knows which is wrong, and both stop.
///
/// Not thread-safe.
public final class ClockAnomalyDetector {

    /// From here on a difference is a fault, not drift.
    public static final long MAX_SKEW_MS = 60 * 60 * 1_000L;

    /// How long somebody has to notice that the clock was set.
    public static final long JUMP_GRACE_MS = 60 * 60 * 1_000L;

    /// A node that is not heard for so long has no say.
    static final long PEER_SAMPLE_TTL_MS = 10 * 60 * 1_000L;

    /// Another node's clock, as a distance from this node's monotonic one.
    private record PeerSample(long offsetMs, long atMs) {}

    private final TreeMap<Integer, PeerSample> peers = new TreeMap<>();
    private boolean hasTrustedTime;
    private long trustedWallMs;
    private long trustedAtMs;

    /// Since when the clock is ahead of what was known.
    private OptionalLong aheadSinceMs = OptionalLong.empty();

    /// @param lastWallMs the last time that the node knew before it started; empty: none
    /// @param nowMs monotonic
    public ClockAnomalyDetector(OptionalLong lastWallMs, long nowMs) {
        hasTrustedTime = lastWallMs.isPresent();
        trustedWallMs = lastWallMs.orElse(0);
        trustedAtMs = nowMs;
    }

    /// Another node told what its clock shows.
    ///
    /// @param atMs monotonic, of this node: when it showed that
    public void onPeerTime(int nodeId, long wallMs, long atMs) {
        peers.put(nodeId, new PeerSample(wallMs - atMs, atMs));
    }

    /// Looks at the clocks.
    ///
    /// @param wallMs this node's
    /// @param nowMs monotonic
    /// @return empty: what is old may go
    public Optional<ClockAnomaly> check(long wallMs, long nowMs) {
        peers.values().removeIf(sample -> nowMs - sample.atMs > PEER_SAMPLE_TTL_MS);
        var jump = detectJump(wallMs, nowMs);
        var skew = detectSkew(wallMs, nowMs);
        return skew.isPresent() ? skew : jump;
    }

    /// The last time that was believed, to be written down for the next start.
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
