// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import java.net.InetSocketAddress;

/// Creates [RequestContext] values for tests, like those that a protocol adapter creates.
public final class TestCallers {

    /// An anonymous client without a deadline.
    public static final RequestContext ANONYMOUS = client("anonymous", RequestContext.NO_DEADLINE);

    private TestCallers() {}

    /// Returns the context of a client with the principal `name`.
    ///
    /// @param deadlineMs the deadline on the monotonic clock
    public static RequestContext client(String name, long deadlineMs) {
        return new RequestContext(
                new Principal.User(name),
                "test",
                address(),
                deadlineMs,
                RequestContext.Source.CLIENT);
    }

    /// Returns the context of a node that forwards a request on behalf of its client.
    public static RequestContext node() {
        return new RequestContext(
                Principal.ANONYMOUS,
                "test",
                address(),
                RequestContext.NO_DEADLINE,
                RequestContext.Source.OTHER_NODE);
    }

    private static InetSocketAddress address() {
        return InetSocketAddress.createUnresolved("client", 1);
    }
}
