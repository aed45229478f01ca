// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.ResourceUsageRegistry;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.LimitUsage;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;

import org.junit.jupiter.api.Test;

import java.util.concurrent.atomic.AtomicLong;

/// Tests when the health report warns that a node is close to one of its limits.
class LimitMonitorTest {

    private final ResourceUsageRegistry resources = new ResourceUsageRegistry();
    private final LimitMonitor monitor = new LimitMonitor(resources);

    @Test
    void warnsFromEightyPercentWithTheRemedy() {
        var used = new AtomicLong(799);
        resources.registerLimit(
                () -> LimitUsage.ofCount("replicas", used.get(), 1_000, "add nodes"));
        assertThat(monitor.problem()).isEmpty();

        used.set(800);

        var problem = monitor.problem().orElseThrow();
        assertThat(problem.message())
                .isEqualTo("80% of the limit on replicas is in use (800 of 1000)");
        assertThat(problem.remedy()).startsWith("For replicas, add nodes.");
    }

    @Test
    void warnsBeforeTheLargestOwnerIsRejected() {
        var share = new FairShare(1_000);
        var client = ResourceOwner.address("10.0.0.7", "app");
        resources.register(() -> ResourceUsage.of("consumer-groups", share));
        share.add(client, 500);
        long limit = monitor.limits().getFirst().limit();
        assertThat(monitor.problem()).isEmpty();

        share.add(client, 50);
        assertThat(monitor.problem().orElseThrow().remedy()).contains("fewer than six");

        while (share.admitsNewItem(client, 1)) {
            share.add(client, 1);
        }
        assertThat(share.used()).isEqualTo(limit);
    }

    @Test
    void listsFullBuffersWithoutAWarning() {
        var requests = new MemoryBudget(1_000);
        resources.registerBudget("produce-requests", requests);
        resources.registerLimit(
                () -> new LimitUsage("open-files", LimitUsage.Unit.COUNT, 9, 9, false, ""));

        requests.charge(1_000);

        assertThat(monitor.limits()).extracting(LimitUsage::percent).containsExactly(100L, 100L);
        assertThat(monitor.problem()).isEmpty();
    }
}
