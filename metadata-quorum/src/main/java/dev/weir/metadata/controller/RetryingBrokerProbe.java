// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.common.Endpoint;

/// A probe that is not content with one connection that was taken.
///
/// A killed process closes its sockets one after the other: its listener may take a connection when
/// the stream that broke is gone already. One such answer would cost a whole session timeout.
public final class RetryingBrokerProbe implements BrokerProbe {

    private static final int MAX_ATTEMPTS = 25;
    private static final long RETRY_DELAY_MS = 40;

    private final BrokerProbe delegate;

    /// @param delegate is asked up to 25 times, every 40 ms
    public RetryingBrokerProbe(BrokerProbe delegate) {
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
