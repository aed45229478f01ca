// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import java.net.InetSocketAddress;

/// Callers as a door would make them.
public final class TestCallers {

    /// A client that waits for ever.
    public static final RequestContext ANONYMOUS = client("anonymous", RequestContext.NO_DEADLINE);

    private TestCallers() {}

    /// @param deadlineMs monotonic
    public static RequestContext client(String name, long deadlineMs) {
        return new RequestContext(new Principal(name), "test", address(), deadlineMs, false);
    }

    /// A node that calls for its client.
    public static RequestContext node() {
        return new RequestContext(
                Principal.ANONYMOUS, "test", address(), RequestContext.NO_DEADLINE, true);
    }

    private static InetSocketAddress address() {
        return InetSocketAddress.createUnresolved("client", 1);
    }
}
