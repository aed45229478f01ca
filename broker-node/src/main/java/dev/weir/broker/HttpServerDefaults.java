// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import java.util.Map;

/// How Java's HTTP server behaves, for the metrics and the console. It reads these properties once,
/// when the first one is made; what the operator has set stays.
final class HttpServerDefaults {

    private static final Map<String, String> PROPERTIES =
            Map.of(
                    // Else each answer on a kept connection waits 40 ms for an acknowledgement.
                    "sun.net.httpserver.nodelay", "true",
                    // Seconds for a request to arrive: who sends half of one does not stay.
                    "sun.net.httpserver.maxReqTime", "30",
                    "jdk.httpserver.maxConnections", "1024");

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
