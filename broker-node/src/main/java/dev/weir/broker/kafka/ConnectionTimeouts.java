// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import io.netty.channel.Channel;

import org.jspecify.annotations.Nullable;

import java.util.Objects;

/// Decides when to close a Kafka connection because it is idle, its client has stopped reading
/// responses, or a partial request that holds memory arrives too slowly.
///
/// Not thread-safe: used only on the connection's event loop. Times are monotonic milliseconds.
final class ConnectionTimeouts {

    /// Matches the default of Kafka's `connections.max.idle.ms`.
    private static final long IDLE_TIMEOUT_MS = 10 * 60_000L;

    /// How long a response may wait without the client reading any of it.
    private static final long WRITE_STALL_TIMEOUT_MS = 60_000;

    /// The grace period before a partial request must arrive at [#MIN_BYTES_PER_MS].
    private static final long REQUEST_GRACE_MS = 15_000;

    private static final long MIN_BYTES_PER_MS = 64;

    private long lastActiveMs;
    private long lastWriteProgressMs;
    private @Nullable PendingWrite pendingWrite;

    /// A snapshot of the unsent data. Any change shows that the client is reading.
    private record PendingWrite(int part, long partBytes, long totalBytes) {}

    ConnectionTimeouts(long nowMs) {
        lastActiveMs = nowMs;
        lastWriteProgressMs = nowMs;
    }

    /// Records that bytes arrived or a response completed.
    void recordActivity(long nowMs) {
        lastActiveMs = nowMs;
    }

    /// Returns whether the connection is idle or its client does not read. Must be called every few
    /// seconds.
    ///
    /// @param pendingResponses the number of responses that the client is waiting for
    boolean isExpired(Channel channel, int pendingResponses, long nowMs) {
        var current = pendingWrite(channel);
        if (current == null || !Objects.equals(current, pendingWrite)) {
            pendingWrite = current;
            lastWriteProgressMs = nowMs;
        }
        return nowMs - lastWriteProgressMs > WRITE_STALL_TIMEOUT_MS
                || (pendingResponses == 0 && nowMs - lastActiveMs > IDLE_TIMEOUT_MS);
    }

    /// Returns whether a partially received request is behind the minimum rate.
    static boolean isTooSlow(RequestFrame frame, long nowMs) {
        long lateMs = nowMs - frame.waitStartMs() - REQUEST_GRACE_MS;
        return frame.bytesSinceWaitStart() < lateMs * MIN_BYTES_PER_MS;
    }

    /// Returns whether a partially received request is ahead of the minimum rate. Its measurement
    /// must then restart, so that a client cannot send most of a large request and then hold it.
    static boolean isAhead(RequestFrame frame, long nowMs) {
        return frame.bytesSinceWaitStart() > (nowMs - frame.waitStartMs()) * MIN_BYTES_PER_MS;
    }

    private static @Nullable PendingWrite pendingWrite(Channel channel) {
        var outbound = channel.unsafe().outboundBuffer();
        if (outbound == null || outbound.isEmpty()) {
            return null;
        }
        return new PendingWrite(
                System.identityHashCode(outbound.current()),
                outbound.currentProgress(),
                outbound.totalPendingWriteBytes());
    }
}
