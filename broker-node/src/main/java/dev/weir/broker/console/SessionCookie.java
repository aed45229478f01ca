// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.Headers;

import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/// Reads and writes the cookie that holds a browser's session id for the web console (RFC 6265).
///
/// Browsers share cookies between all ports of a host. The cookie's name therefore identifies the
/// cluster and the node, so that nodes on one host do not overwrite each other's cookies. The
/// prefix `__Host-` makes browsers accept the cookie only from this host and over HTTPS, so that no
/// other site can set the session id.
final class SessionCookie {

    private static final String SECURE_PREFIX = "__Host-";

    private final String name;
    private final boolean isHttps;

    /// @param isHttps whether the console itself serves HTTPS
    SessionCookie(UUID clusterId, int nodeId, boolean isHttps) {
        this.name = "weir-session-%08x-%s".formatted(clusterId.hashCode(), nodeId);
        this.isHttps = isHttps;
    }

    /// Returns the session ids in a request. There can be several, set for different paths.
    List<String> read(Headers request) {
        return request.getOrDefault("Cookie", List.of()).stream()
                .flatMap(header -> Stream.of(header.split(";", -1)))
                .map(cookie -> cookie.strip().split("=", 2))
                .filter(parts -> parts.length == 2 && isOwnName(parts[0]))
                .map(parts -> parts[1])
                .toList();
    }

    private boolean isOwnName(String other) {
        return other.equals(SECURE_PREFIX + name) || (!isHttps && other.equals(name));
    }

    /// Returns the `Set-Cookie` value that stores `sessionId` until the browser is closed.
    String set(Headers request, String sessionId) {
        // Behind a proxy that terminates TLS, only the browser knows the scheme.
        boolean isSecure =
                isHttps || String.valueOf(request.getFirst("Origin")).startsWith("https:");
        var cookie = name + "=" + sessionId + "; Path=/; HttpOnly; SameSite=Strict";
        return isSecure ? SECURE_PREFIX + cookie + "; Secure" : cookie;
    }

    /// Returns the `Set-Cookie` value that removes the cookie.
    String remove(Headers request) {
        return set(request, "") + "; Max-Age=0";
    }
}
