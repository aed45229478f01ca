// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import dev.weir.time.Clock;

import java.util.concurrent.TimeUnit;

/// Detects a peer that ties up a connection by sending data a few bytes at a time, as in a
/// Slowloris attack. A peer on a slow network is not reported, because its data still arrives in
/// full TCP segments. A peer that is blocked by flow control is not reported either.
///
/// It needs no timer, and reads the clock only when a very small piece of data arrives. Not
/// thread-safe.
public final class TrickleDetector {
    /// Less than half of the smallest full TCP segment.
    private static final int MAX_PIECE_BYTES = 255;

    private static final int MIN_PIECES = 8;
    private static final long MIN_DURATION_NS = TimeUnit.SECONDS.toNanos(10);

    private final Clock clock;
    private int pieces;
    private long firstPieceNs;

    public TrickleDetector() {
        this(Clock.SYSTEM);
    }

    TrickleDetector(Clock clock) {
        this.clock = clock;
    }

    /// Records bytes that left the current unit, such as a frame or a message, incomplete.
    ///
    /// @return whether only tiny pieces have arrived for ten seconds, and at least eight of them
    public boolean onPiece(long bytes) {
        if (bytes > MAX_PIECE_BYTES) {
            pieces = 0;
            return false;
        }
        long now = clock.monotonicNs();
        if (pieces == 0) {
            firstPieceNs = now;
        }
        pieces = Math.min(pieces + 1, MIN_PIECES);
        return pieces == MIN_PIECES && now - firstPieceNs >= MIN_DURATION_NS;
    }

    /// Records that the current unit is complete.
    public void onComplete() {
        pieces = 0;
    }
}
