// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import dev.weir.time.Clock;

/// Lets the tests of services revoke the memory that readers hold for fetched records.
public final class TestLeases {

    private TestLeases() {}

    /// Revokes the leases that other readers wait for, as if they had been held for an hour.
    public static void revokeLeases(FetchMemoryLimiter limiter) {
        limiter.revokeOverdue(Clock.SYSTEM.monotonicMs() + 3_600_000);
    }
}
