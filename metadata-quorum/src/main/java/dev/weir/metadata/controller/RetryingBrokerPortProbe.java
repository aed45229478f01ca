// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.common.Endpoint;

/// A [BrokerPortProbe] that retries for about a second until the connection is refused.
///
/// A killed process closes its sockets one at a time, so its listener may still accept a connection
/// after its heartbeat stream has closed. Relying on that single result would delay failover by a
/// whole session timeout.
public final class RetryingBrokerPortProbe implements BrokerPortProbe {

    private static final int MAX_ATTEMPTS = 25;
    private static final long RETRY_DELAY_MS = 40;

    private final BrokerPortProbe delegate;

    /// @param delegate called up to 25 times, with a pause of 40 ms in between
    public RetryingBrokerPortProbe(BrokerPortProbe delegate) {
        this.delegate = delegate;
    }

    @Override
    public boolean isRefused(Endpoint endpoint) {
        for (var attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
            if (delegate.isRefused(endpoint)) {
                return true;
            }
            try {
                Thread.sleep(RETRY_DELAY_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        return false;
    }
}
