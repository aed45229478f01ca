// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.console.HttpListener;

import java.util.Map;

/// Sets default system properties for the JDK's HTTP server, which serves the metrics endpoint and
/// the console without TLS. The JDK reads them once, when the first server is created. Properties
/// set by the operator are not overridden.
final class HttpServerDefaults {

    private static final Map<String, String> PROPERTIES =
            Map.of(
                    // Otherwise each response on a keep-alive connection waits 40 ms for a delayed
                    // ACK.
                    "sun.net.httpserver.nodelay",
                    "true",
                    // The time limit for receiving a request, in seconds, so that a partial request
                    // cannot hold a connection.
                    "sun.net.httpserver.maxReqTime",
                    "30",
                    // The request line and the headers, in bytes, as with TLS.
                    "sun.net.httpserver.maxReqHeaderSize",
                    String.valueOf(48 << 10),
                    "jdk.httpserver.maxConnections",
                    String.valueOf(HttpListener.MAX_CONNECTIONS));

    private HttpServerDefaults() {}

    static void apply() {
        PROPERTIES.forEach(
                (name, value) -> {
                    if (System.getProperty(name) == null) {
                        System.setProperty(name, value);
                    }
                });
    }
}
