// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.time.Duration;

/// The timeouts of [ProxiesIT]. They are shortened unless the system property `proxies.defaults` is
/// true, in which case the test configures none of them.
final class ProxyTimeouts {

    static final boolean ARE_DEFAULTS = Boolean.getBoolean("proxies.defaults");

    /// The longest time for which a proxy tolerates an idle stream.
    static final Duration PROXY_IDLE = seconds(60, 15);

    /// The duration of an idle period, and of a slow handler.
    static final Duration PAUSE = seconds(75, 19);

    static final Duration SESSION = seconds(15, 12);

    /// How long a `Consume` stub without heartbeats may take for a delivery.
    static final Duration PROCESSING = seconds(300, 8);

    /// The minimum time that the workers with heartbeats take for their delivery. Even when
    /// shortened, it exceeds the 60 s to which Traefik limits a request by default.
    static final Duration LONG_DELIVERY = seconds(600, 65);

    private ProxyTimeouts() {}

    /// Returns lines for a node's configuration file.
    static String nodeConfig() {
        return ARE_DEFAULTS
                ? ""
                : "group.session.timeout.ms=%d\ngrpc.stream.keepalive.ms=%d\n"
                        .formatted(SESSION.toMillis(), PROXY_IDLE.toMillis() / 3);
    }

    /// Returns the value of `processing_timeout_ms` that selects [#PROCESSING].
    static int processingTimeoutMs() {
        return ARE_DEFAULTS ? 0 : (int) PROCESSING.toMillis();
    }

    private static Duration seconds(int byDefault, int shortened) {
        return Duration.ofSeconds(ARE_DEFAULTS ? byDefault : shortened);
    }
}
