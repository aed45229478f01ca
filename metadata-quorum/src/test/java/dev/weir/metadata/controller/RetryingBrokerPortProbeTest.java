// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;

import org.junit.jupiter.api.Test;

import java.util.concurrent.atomic.AtomicInteger;

/// Tests that [RetryingBrokerPortProbe] repeats its probe while the broker's port still accepts
/// connections.
class RetryingBrokerPortProbeTest {

    private static final Endpoint ENDPOINT = new Endpoint("127.0.0.1", 9402);

    @Test
    void retriesUntilConnectionIsRefused() {
        var attempts = new AtomicInteger();
        var probe = new RetryingBrokerPortProbe(endpoint -> attempts.incrementAndGet() == 3);

        assertThat(probe.isRefused(ENDPOINT)).isTrue();
        assertThat(attempts).hasValue(3);
    }

    @Test
    void returnsFalseWhileListenerAccepts() {
        var attempts = new AtomicInteger();
        var probe =
                new RetryingBrokerPortProbe(
                        endpoint -> {
                            attempts.incrementAndGet();
                            return false;
                        });

        assertThat(probe.isRefused(ENDPOINT)).isFalse();
        assertThat(attempts).hasValueGreaterThan(1);
    }
}
