// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.timing.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.stream.LongStream;

/// Tests how [ElectionBackoff] extends the election timeout after failed terms and slow flushes.
class ElectionBackoffTest {

    private final ElectionBackoff backoff = new ElectionBackoff(2_000, 7);

    @Test
    void doublesWithEachFailedTermAndEndsWithALeader() {
        var extensions =
                LongStream.rangeClosed(8, 14).map(term -> backoff.update(term, false, 0, 0));

        assertThat(extensions.toArray()).containsExactly(0, 0, 2_000, 4_000, 8_000, 16_000, 16_000);
        assertThat(backoff.update(14, true, 0, 0)).isZero();
    }

    @Test
    void longOutageOfTheMajorityDoesNotExtendElections() {
        for (long nowMs = 0; nowMs < 600_000; nowMs += 250) {
            assertThat(backoff.update(8, false, 20, nowMs)).isZero();
        }
    }

    @Test
    void slowFlushesExtendTheFirstElectionForAWhile() {
        backoff.update(7, true, 2_800, 0);

        assertThat(backoff.update(8, false, 0, WindowedMax.WINDOW_MS)).isEqualTo(11_200);
        assertThat(backoff.update(8, false, 0, 2 * WindowedMax.WINDOW_MS)).isZero();
    }
}
