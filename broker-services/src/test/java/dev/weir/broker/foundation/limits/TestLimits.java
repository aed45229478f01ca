// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import dev.weir.broker.foundation.limits.core.QuotaRules;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.time.Clock;

import java.util.Map;

/// Lets the tests of services trigger this package's limits, for example by setting a quota.
public final class TestLimits {

    private TestLimits() {}

    /// Sets the only quota, which applies to every user. The clock of the quotas in [TestResources]
    /// never advances, so a client that exceeds the quota there stays throttled.
    public static void setQuota(RequestResources resources, QuotaKey key, double rate) {
        var everyUser = new QuotaEntity(QuotaEntity.DEFAULT, QuotaEntity.ABSENT);
        resources.quotas().update(new QuotaRules(Map.of(everyUser, Map.of(key, rate))));
    }

    /// Revokes the leases that other readers wait for, as if they had been held for an hour.
    public static void revokeLeases(FetchMemoryLimiter limiter) {
        limiter.revokeOverdue(Clock.SYSTEM.monotonicMs() + 3_600_000);
    }
}
