// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the detection of a request that ties up memory by arriving too slowly. The client starts
/// sending a 30 MB request quickly and then slows down. The request must count as too slow sooner
/// if other requests are waiting for memory.
class ArrivalMonitorTest {

    private static final long NEVER_MS = 60_000;

    @ParameterizedTest
    @CsvSource({
        "0, false, 15500",
        "0, true, 2500",
        "64, false, 60000",
        "64, true, 2500",
        "1000, true, 60000"
    })
    void requestIsTooSlowSoonerWhileOthersWait(
            long bytesPerMs, boolean isAwaited, long expectedMs) {
        var monitor = new ArrivalMonitor(30_000_000, 64);
        long bytes = 20_000_000;
        long elapsedMs = 0;

        while (elapsedMs < NEVER_MS && !monitor.isTooSlow(bytes, isAwaited)) {
            elapsedMs += ArrivalMonitor.CHECK_INTERVAL_MS;
            bytes += bytesPerMs * ArrivalMonitor.CHECK_INTERVAL_MS;
        }

        assertThat(elapsedMs).isEqualTo(expectedMs);
    }
}
