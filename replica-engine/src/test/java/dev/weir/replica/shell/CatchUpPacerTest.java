// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.replication.CatchUpPriority;
import dev.weir.replica.throttle.CatchUpThrottle;

import org.junit.jupiter.api.Test;

/// Tests how many bytes a leader may send to a lagging follower without counting them against the
/// replication throttle.
class CatchUpPacerTest {
    private static final int MIB = 1 << 20;

    private final CatchUpPacer pacer =
            new CatchUpPacer(new CatchUpThrottle().open(CatchUpPriority.REASSIGNMENT, () -> {}));

    @Test
    void writesDuringAStallAreExemptOnlyUpToTheLimit() {
        for (int i = 0; i < 1_000; i++) {
            pacer.onAppended(MIB);
        }

        assertThat(pushUnthrottled()).isEqualTo(CatchUpPacer.MAX_EXEMPT_BYTES + MIB);
    }

    @Test
    void writesAreExemptInFullWhileThePushesKeepUp() {
        for (int i = 0; i < 3; i++) {
            pacer.onAppended(2L * CatchUpPacer.MAX_EXEMPT_BYTES);

            assertThat(pushUnthrottled()).isEqualTo(2L * CatchUpPacer.MAX_EXEMPT_BYTES);
        }
    }

    /// The follower has given no credit, so every permit is an unthrottled one.
    private long pushUnthrottled() {
        long bytes = 0;
        for (var permit = pacer.tryAcquire(); permit != null; permit = pacer.tryAcquire()) {
            pacer.onPushed(permit.maxBytes(), permit.isThrottled());
            bytes += permit.maxBytes();
        }
        return bytes;
    }
}
