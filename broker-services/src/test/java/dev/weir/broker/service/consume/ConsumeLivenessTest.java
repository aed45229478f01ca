// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import static dev.weir.broker.service.consume.ConsumeFixture.P0;
import static dev.weir.broker.service.consume.ConsumeFixture.P1;
import static dev.weir.broker.service.consume.ConsumeFixture.SESSION_TIMEOUT_MS;
import static dev.weir.broker.service.consume.ConsumeFixture.options;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.Map;

/// Tests when a `Consume` stream removes a silent client from its group, in simulated time.
class ConsumeLivenessTest {

    private static final long MINUTE_MS = 60_000;

    @AutoClose private final ConsumeFixture fixture = new ConsumeFixture();
    private final InMemoryConsumeBackend backend = fixture.backend;

    @Test
    void clientIsRemovedFiveMinutesAfterItsFirstUnprocessedDelivery() {
        fixture.start(options(), P0);
        advance(60 * MINUTE_MS);
        backend.append(P0, 1);
        advance(4 * MINUTE_MS);
        backend.append(P0, 1);
        advance(MINUTE_MS - 1);
        assertThat(fixture.ends).isEmpty();

        advance(1);

        assertThat(fixture.awaitEnd()).contains("300000 ms", "heartbeat", "processing_timeout_ms");
        assertThat(fixture.countedErrors).containsExactly("PROCESSING_TIMED_OUT");
        assertThat(backend.hasLeftPermanently).isTrue();
        assertThat(backend.commits).isEmpty();
    }

    @Test
    void idleClientStaysAndNeedsNoTimer() {
        backend.append(P0, 1);
        fixture.start(options(), P0).onProcessed(1);

        advance(60 * MINUTE_MS);

        assertThat(fixture.ends).isEmpty();
        assertThat(fixture.timers.pendingTimers()).isZero();
    }

    @Test
    void idleClientIsRemovedWithinSessionTimeoutAfterItsLastHeartbeat() {
        fixture.start(options(), P0).onHeartbeat();

        advance(SESSION_TIMEOUT_MS - 1_001);

        assertThat(fixture.awaitEnd()).startsWith("SESSION_TIMED_OUT");
        assertThat(backend.hasLeftPermanently).isTrue();
    }

    /// A handler needs ten minutes for one record, so its consumer is removed and gets the record
    /// again: <https://github.com/tulios/kafkajs/issues/1083>
    @Test
    void tenMinuteDeliveryWithHeartbeatsIsCommittedOnce() {
        backend.append(P0, 1);
        var stream = fixture.start(options(), P0);

        fixture.sendHeartbeats(stream, Duration.ofMinutes(10));
        stream.onProcessed(1);
        fixture.awaitIdle();

        assertThat(fixture.deliveries).hasSize(1);
        assertThat(backend.commits).containsExactly(Map.of(P0, 1L));
    }

    @Test
    void heartbeatsDoNotDelayRevocation() {
        backend.append(P0, 1);
        var stream = fixture.start(options(), P0, P1);
        backend.revoke(P0);
        fixture.awaitWaitingForClient();

        backend.advance(Duration.ofSeconds(44));
        stream.onHeartbeat();
        backend.advance(Duration.ofSeconds(1));
        fixture.awaitIdle();

        assertThat(backend.positions()).containsOnlyKeys(P1);
    }

    private void advance(long durationMs) {
        fixture.awaitIdle();
        fixture.timers.advance(durationMs);
        fixture.awaitIdle();
    }
}
