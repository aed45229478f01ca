// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import java.net.SocketAddress;

/// The identity, address and deadline of the client that makes a request. A protocol adapter
/// creates one for each call or stream and passes it to the services.
///
/// @param protocol the protocol's name, for logging
/// @param address the remote address of the connection
/// @param deadlineMs the caller's deadline in monotonic milliseconds, or [#NO_DEADLINE]
/// @param isForwarded whether another node forwarded the request for its client; such a request is
///   never forwarded again
public record RequestContext(
        Principal principal,
        String protocol,
        SocketAddress address,
        long deadlineMs,
        boolean isForwarded) {

    /// The `deadlineMs` of a request without a deadline.
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    private static final long RESPONSE_MARGIN_MS = 1_000;

    /// Returns the timeout for work on this request: the time until the caller's deadline less a
    /// margin, capped at `maxMs`. Returns `maxMs` if there is no deadline.
    ///
    /// The margin leaves time to deliver an error before the caller gives up. It is a quarter of
    /// the remaining time up to one second, and at least a tenth: a busy machine needs several
    /// hundred milliseconds for the response however short the deadline is.
    ///
    /// @param nowMs monotonic time
    /// @return milliseconds, at least 1
    public long timeoutMs(long nowMs, long maxMs) {
        if (deadlineMs == NO_DEADLINE) {
            return maxMs;
        }
        long remainingMs = deadlineMs - nowMs;
        long marginMs = Math.max(remainingMs / 10, Math.min(remainingMs / 4, RESPONSE_MARGIN_MS));
        return Math.min(maxMs, Math.max(1, remainingMs - marginMs));
    }

    /// Returns a copy whose deadline is no later than `endMs`, in monotonic milliseconds.
    public RequestContext withDeadline(long endMs) {
        return new RequestContext(
                principal, protocol, address, Math.min(deadlineMs, endMs), isForwarded);
    }
}
