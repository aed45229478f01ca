// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

import dev.weir.common.validation.ArgumentChecks;

/// The host and port at which a node can be reached.
///
/// @param host the host name or IP address that other machines should use
/// @param port the TCP port, 1 to 65535
public record Endpoint(String host, int port) {

    /// @throws IllegalArgumentException if the host is empty or the port is out of range
    public Endpoint {
        ArgumentChecks.notEmpty(host, "host");
        ArgumentChecks.atLeast(1, port, "port");
        if (port > 65_535) {
            throw new IllegalArgumentException("port must be at most 65535, but is " + port);
        }
    }

    /// Parses the result of [#toString].
    ///
    /// @throws IllegalArgumentException if the text is not `HOST:PORT`
    public static Endpoint parse(String text) {
        int colon = text.lastIndexOf(':');
        var host = text.substring(0, Math.max(0, colon));
        boolean isBracketed = host.startsWith("[") && host.endsWith("]");
        return new Endpoint(
                isBracketed ? host.substring(1, host.length() - 1) : host,
                Integer.parseInt(text.substring(colon + 1)));
    }

    /// Returns whether the host is `localhost` or a literal loopback address. Resolves no name.
    public boolean isLoopback() {
        return host.equalsIgnoreCase("localhost")
                || host.equals("::1")
                || host.matches("127(\\.\\d{1,3}){3}");
    }

    @Override
    public String toString() {
        return host.indexOf(':') < 0 ? host + ":" + port : "[" + host + "]:" + port;
    }
}
