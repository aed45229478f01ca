// SPDX-License-Identifier: Apache-2.0
package dev.weir.address;

import dev.weir.common.Endpoint;

import java.net.InetSocketAddress;
import java.util.Locale;

/// A TCP address from the configuration, in the form `HOST:PORT`, with an IPv6 host in brackets.
///
/// @param host a host name or IP address, without brackets
/// @param port from 1 to 65535
public record HostPort(String host, int port) {

    private static final int MAX_PORT = 65_535;
    private static final int MAX_HOST_LENGTH = 253;

    /// Validates the host and port.
    ///
    /// @throws IllegalArgumentException if either is invalid
    public HostPort {
        if (host.isEmpty() || host.length() > MAX_HOST_LENGTH) {
            throw new IllegalArgumentException("the host is empty or too long");
        }
        if (!host.chars().allMatch(HostPort::isHostCharacter)) {
            throw new IllegalArgumentException("the host contains an invalid character");
        }
        if (port < 1 || port > MAX_PORT) {
            throw new IllegalArgumentException("the port is not in 1.." + MAX_PORT);
        }
    }

    /// Parses `HOST:PORT` or `[IPV6]:PORT`.
    ///
    /// @throws IllegalArgumentException with the reason, if the text is invalid
    public static HostPort parse(String text) {
        var colon = text.lastIndexOf(':');
        if (colon < 0) {
            throw new IllegalArgumentException("it is not HOST:PORT");
        }
        var host = text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            throw new IllegalArgumentException("an IPv6 host needs brackets: [::1]:9400");
        }
        var digits = text.substring(colon + 1);
        if (digits.isEmpty()
                || digits.length() > 5
                || !digits.chars().allMatch(c -> c >= '0' && c <= '9')) {
            throw new IllegalArgumentException("the port is not a number in 1.." + MAX_PORT);
        }
        return new HostPort(host, Integer.parseInt(digits));
    }

    private static boolean isHostCharacter(int c) {
        return (c >= '0' && c <= '9')
                || (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || c == '.'
                || c == '-'
                || c == '_'
                || c == ':'
                || c == '%';
    }

    /// Returns whether the host is a literal loopback address or `localhost`. Other names are not
    /// resolved: their addresses can change, so they cannot justify running without TLS.
    public boolean isLoopback() {
        var lower = host.toLowerCase(Locale.ROOT);
        return lower.equals("localhost")
                || lower.equals("::1")
                || lower.matches("127\\.\\d{1,3}\\.\\d{1,3}\\.\\d{1,3}");
    }

    /// Returns whether the host is a wildcard address, which can be listened on but not advertised.
    public boolean isWildcard() {
        return host.matches("0+(\\.0+){0,3}|(?=.*:)[0:]+");
    }

    /// Returns the address as it is stored in the metadata.
    public Endpoint toEndpoint() {
        return new Endpoint(host, port);
    }

    /// Resolves the host and returns the socket address. May block on DNS.
    public InetSocketAddress toSocketAddress() {
        return new InetSocketAddress(host, port);
    }

    /// Returns the address in the format that [#parse] accepts.
    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
