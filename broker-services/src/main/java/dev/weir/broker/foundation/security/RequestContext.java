// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.net.SocketAddress;

/// The identity, address, protocol and deadline of the caller of a request. A protocol adapter
/// creates one for each call or stream and passes it to the services. It accompanies the request to
/// other nodes, so every node authorizes the original caller. Immutable.
///
/// @param protocol the protocol in which the caller made the request, such as `grpc`
/// @param address the caller's address, also if the request was forwarded; [#NO_ADDRESS] if it has
///   none
/// @param deadlineMs the caller's deadline in monotonic milliseconds, or [#NO_DEADLINE]
/// @param source how the request reached this node's services
/// @param clientId the name that the client gave itself, or empty
public record RequestContext(
        Principal principal,
        String protocol,
        InetSocketAddress address,
        long deadlineMs,
        Source source,
        String clientId) {

    /// The `address` of a caller that is not connected over IP.
    public static final InetSocketAddress NO_ADDRESS = InetSocketAddress.createUnresolved("", 0);

    /// The `deadlineMs` of a request without a deadline.
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    private static final long RESPONSE_MARGIN_MS = 1_000;

    /// The ways in which a request reaches a node's services. The source selects the memory budgets
    /// and meters, and determines whether the request may be forwarded.
    public enum Source {
        /// The client sent the request to this node.
        CLIENT,
        /// This node made the request, for itself or as part of a client's call.
        THIS_NODE,
        /// Another node sent the request, for itself or for a client.
        OTHER_NODE
    }

    /// Creates the context of a caller without a client id.
    public RequestContext(
            Principal principal,
            String protocol,
            InetSocketAddress address,
            long deadlineMs,
            Source source) {
        this(principal, protocol, address, deadlineMs, source, "");
    }

    /// Returns the context of a request without a deadline that arrived on a connection.
    public static RequestContext ofConnection(
            Principal principal, String protocol, @Nullable SocketAddress remote, Source source) {
        var address = remote instanceof InetSocketAddress ip ? ip : NO_ADDRESS;
        return new RequestContext(principal, protocol, address, NO_DEADLINE, source);
    }

    /// Returns the context in which the node `nodeId` acts for itself, without a deadline.
    public static RequestContext ofNode(int nodeId) {
        return ofConnection(new Principal.Node(nodeId), "internal", null, Source.THIS_NODE);
    }

    /// Returns the caller's IP address as text, or an empty string if it has none.
    public String host() {
        var ip = address.getAddress();
        if (ip == null) {
            return "";
        }
        // The zone of a link-local IPv6 address means nothing on other nodes.
        var text = ip.getHostAddress();
        int zone = text.indexOf('%');
        return zone < 0 ? text : text.substring(0, zone);
    }

    /// Returns whether another node sent the request. Such a request is never forwarded again, so
    /// two nodes that each consider the other the leader cannot pass it back and forth.
    public boolean isForwarded() {
        return source == Source.OTHER_NODE;
    }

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
                principal, protocol, address, Math.min(deadlineMs, endMs), source, clientId);
    }

    /// Returns a copy whose deadline is [#timeoutMs] after `nowMs`, for a part of the request whose
    /// failure must still reach the caller.
    public RequestContext withTimeout(long nowMs, long maxMs) {
        return withDeadline(nowMs + timeoutMs(nowMs, maxMs));
    }

    /// Returns a copy with another source.
    public RequestContext withSource(Source other) {
        return new RequestContext(principal, protocol, address, deadlineMs, other, clientId);
    }

    /// Returns a copy without a deadline, for work that must finish even after the caller's call
    /// has ended.
    public RequestContext withoutDeadline() {
        return new RequestContext(principal, protocol, address, NO_DEADLINE, source, clientId);
    }

    /// Returns a copy with another client id.
    public RequestContext withClientId(String other) {
        return new RequestContext(principal, protocol, address, deadlineMs, source, other);
    }

    /// Returns the owner of the memory that this request causes.
    public ResourceOwner owner() {
        if (principal.equals(Principal.ANONYMOUS)) {
            return ResourceOwner.address(host(), clientId);
        }
        return principal instanceof Principal.User(var name)
                ? ResourceOwner.user(name)
                : ResourceOwner.SYSTEM;
    }
}
