// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import io.netty.channel.Channel;

import org.jspecify.annotations.Nullable;

import java.util.Objects;

/// Decides when to close a Kafka connection because it is idle or its client has stopped reading
/// responses.
///
/// Not thread-safe: used only on the connection's event loop. Times are monotonic milliseconds.
final class ConnectionTimeouts {

    /// Matches the default of Kafka's `connections.max.idle.ms`.
    private static final long IDLE_TIMEOUT_MS = 10 * 60_000L;

    /// How long a response may wait without the client reading any of it.
    private static final long WRITE_STALL_TIMEOUT_MS = 60_000;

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
