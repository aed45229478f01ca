// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.ListenerMemoryBudgets;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ResponseMemoryLimiter;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.time.Clock;

/// Creates [RequestResources] for tests that assemble services without a node.
public final class TestResources {

    private static final int BYTES = 64 << 20;

    /// Limits that ordinary tests do not reach.
    public static final ApiLimits LIMITS =
            new ApiLimits(1 << 20, 4 << 20, 4 << 20, 600_000, 1_000, BYTES, 1_000, 1 << 20);

    private TestResources() {}

    /// Returns resources with ample memory that count nothing.
    public static RequestResources create() {
        return create(LIMITS, RequestMeters.NONE);
    }

    public static RequestResources create(ApiLimits limits, RequestMeters meters) {
        return new RequestResources(
                limits, BYTES, budgets(), budgets(), meters, QuotaEnforcer.none());
    }

    private static ListenerMemoryBudgets budgets() {
        return new ListenerMemoryBudgets(
                new MemoryBudget(BYTES),
                new MemoryBudget(BYTES),
                new FetchMemoryLimiter(BYTES),
                new ResponseMemoryLimiter(BYTES, Clock.SYSTEM));
    }
}
