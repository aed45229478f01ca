// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CallerTest {

    @Test
    void workForACallerTakesALittleLessThanTheCallerWaits() {
        var caller = TestCallers.client("anna", 70_000);

        assertThat(caller.timeLeftMs(10_000, 100_000)).isEqualTo(54_000);
        assertThat(caller.timeLeftMs(10_000, 3_000)).isEqualTo(3_000);
        assertThat(caller.timeLeftMs(70_001, 3_000)).as("too late").isEqualTo(1);
    }

    @Test
    void shortDeadlinesLeaveALargerMarginForTheResponse() {
        var caller = TestCallers.client("anna", 10_000);

        assertThat(caller.timeLeftMs(4_000, 100_000)).isEqualTo(5_000);
        assertThat(caller.timeLeftMs(8_000, 100_000)).isEqualTo(1_500);
    }

    @Test
    void whoSetsNoDeadlineWaitsAsLongAsTheWorkMayTake() {
        assertThat(TestCallers.ANONYMOUS.timeLeftMs(10_000, 3_000)).isEqualTo(3_000);
    }
}
