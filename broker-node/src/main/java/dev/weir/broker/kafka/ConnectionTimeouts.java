// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import io.netty.channel.Channel;

import org.jspecify.annotations.Nullable;

import java.util.Objects;

/// Tells a client that is slow from one that has given up, or holds memory for bytes that never
/// come.
///
/// **Threading:** the connection's event loop. Times are monotonic milliseconds.
final class ConnectionTimeouts {

    /// Silence after which a connection is closed, as with Kafka's own brokers.
    private static final long IDLE_TIMEOUT_MS = 10 * 60_000L;

    /// How long an answer may wait without a byte of it being read.
    private static final long WRITE_STALL_TIMEOUT_MS = 60_000;

    /// How long a request may come slower than that.
    private static final long REQUEST_GRACE_MS = 15_000;

    private static final long MIN_BYTES_PER_MS = 64;

    private long lastActiveMs;
    private long lastWriteProgressMs;
    private @Nullable PendingWrite pendingWrite;

    /// What has not left yet: while any of it changes, somebody reads.
    private record PendingWrite(int part, long partBytes, long totalBytes) {}

    ConnectionTimeouts(long nowMs) {
        lastActiveMs = nowMs;
        lastWriteProgressMs = nowMs;
    }

    /// Something came or was answered.
    void recordActivity(long nowMs) {
        lastActiveMs = nowMs;
    }

    /// Whether the connection is to be closed. To be asked every few seconds.
    ///
    /// @param frame a request of which more is awaited
    /// @param pendingResponses answers that the client waits for
    boolean isExpired(
            Channel channel, @Nullable RequestFrame frame, int pendingResponses, long nowMs) {
        var current = pendingWrite(channel);
        if (current == null || !Objects.equals(current, pendingWrite)) {
            pendingWrite = current;
            lastWriteProgressMs = nowMs;
        }
        return nowMs - lastWriteProgressMs > WRITE_STALL_TIMEOUT_MS
                || (pendingResponses == 0 && nowMs - lastActiveMs > IDLE_TIMEOUT_MS)
                || (frame != null && isTooSlow(frame, nowMs));
    }

    private static boolean isTooSlow(RequestFrame frame, long nowMs) {
        long lateMs = nowMs - frame.waitStartMs() - REQUEST_GRACE_MS;
        return frame.bytesSinceWaitStart() < lateMs * MIN_BYTES_PER_MS;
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
