// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests how [RequestContext] derives timeouts from the caller's deadline.
class RequestContextTest {

    @Test
    void timeoutIsSlightlyShorterThanCallerDeadline() {
        var caller = TestCallers.client("anna", 70_000);

        assertThat(caller.timeoutMs(10_000, 100_000)).isEqualTo(54_000);
        assertThat(caller.timeoutMs(10_000, 3_000)).isEqualTo(3_000);
        assertThat(caller.timeoutMs(70_001, 3_000)).as("after the deadline").isEqualTo(1);
    }

    @Test
    void shortDeadlinesLeaveALargerMarginForTheResponse() {
        var caller = TestCallers.client("anna", 10_000);

        assertThat(caller.timeoutMs(4_000, 100_000)).isEqualTo(5_000);
        assertThat(caller.timeoutMs(8_000, 100_000)).isEqualTo(1_500);
    }

    @Test
    void callerWithoutDeadlineGetsMaxTimeout() {
        assertThat(TestCallers.ANONYMOUS.timeoutMs(10_000, 3_000)).isEqualTo(3_000);
    }
}
