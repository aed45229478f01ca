// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import dev.weir.time.Clock;

/// Lets a test force the timeout after which a [FetchMemoryLimiter] takes memory back from slow
/// readers because other readers are waiting for it.
public final class TestLeases {

    private TestLeases() {}

    /// Revokes the leases that other readers wait for, as if they had been held for an hour.
    public static void revokeLeases(FetchMemoryLimiter limiter) {
        limiter.revokeOverdue(Clock.SYSTEM.monotonicMs() + 3_600_000);
    }
}
