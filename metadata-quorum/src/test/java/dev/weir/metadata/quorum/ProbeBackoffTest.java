// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests the growing delays between the probes of a voter's address that does not respond.
class ProbeBackoffTest {
    @Test
    void reportsTheFirstFailureAndDoublesTheDelayUpToAMinute() {
        var backoff = new ProbeBackoff();
        assertThat(backoff.isDue(-5)).isTrue();

        for (long delayMs :
                new long[] {1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000}) {
            assertThat(backoff.onFailure(0)).isEqualTo(delayMs == 1_000);
            assertThat(backoff.isDue(delayMs - 1)).isFalse();
            assertThat(backoff.isDue(delayMs)).isTrue();
        }
    }
}
