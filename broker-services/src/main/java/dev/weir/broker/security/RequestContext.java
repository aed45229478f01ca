// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import java.net.SocketAddress;

/// Who calls, from where, and for how long. A door makes it once for a call or a stream, and every
/// room that works for the call is given it.
///
/// @param principal for whom the call is
/// @param protocol the protocol, as logs name it
/// @param address the other end of the connection
/// @param deadlineMs monotonic: when the caller gives up; [#NO_DEADLINE] if never
/// @param isForwarded whether another node brings the call for its own client: then it is answered
///   on this node or not at all
public record RequestContext(
        Principal principal,
        String protocol,
        SocketAddress address,
        long deadlineMs,
        boolean isForwarded) {

    /// The deadline of callers that wait for ever.
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    private static final long RESPONSE_MARGIN_MS = 1_000;

    /// Returns the timeout for work on this request: the time until the caller's deadline less a
    /// margin, capped at `mostMs`. Returns `mostMs` if there is no deadline.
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

    /// The same caller, who gives up at this time at the latest.
    ///
    /// @param endMs monotonic
    public RequestContext withDeadline(long endMs) {
        return new RequestContext(
                principal, protocol, address, Math.min(deadlineMs, endMs), isForwarded);
    }
}
