// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.quota;

import dev.weir.broker.foundation.limits.quota.core.QuotaRules;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;

import java.util.Map;

/// Lets the tests of services set a quota.
public final class TestQuotas {

    private TestQuotas() {}

    /// Sets the only quota, which applies to every user. The clock of the quotas in `TestResources`
    /// never advances, so a client that exceeds the quota there stays throttled.
    public static void setQuota(RequestResources resources, QuotaKey key, double rate) {
        var everyUser = new QuotaEntity(QuotaEntity.DEFAULT, QuotaEntity.ABSENT);
        resources.quotas().update(new QuotaRules(Map.of(everyUser, Map.of(key, rate))));
    }
}
