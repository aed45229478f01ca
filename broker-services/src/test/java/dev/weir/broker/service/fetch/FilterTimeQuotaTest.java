// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.foundation.limits.quota.TestQuotas;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.common.security.QuotaKey;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;

/// Tests that the work for a filtered read or search counts towards `request_percentage`.
class FilterTimeQuotaTest {

    @Test
    void forwardedCallIsChargedAndDelayedOnTheLeader() {
        try (var node = new TestFetchService(new EmptyPartitionRegistry(), PeerChannels.NONE)) {
            var caller = TestCallers.node();
            TestQuotas.setQuota(node.resources, QuotaKey.REQUEST_PERCENTAGE, 1e-6);
            var done = CompletableFuture.completedFuture(1);
            assertThat(node.service.throttledIfForwarded(caller, () -> done)).isCompleted();
            var filter = new FilterSpec(FilterSpec.Mode.REGEX, "a{100}");

            node.service
                    .workers(caller, filter, false)
                    .execute(() -> RecordMatcher.compile(filter));

            await("a delay")
                    .until(() -> !node.service.throttledIfForwarded(caller, () -> done).isDone());
        }
    }

    @Test
    void evaluationIsChargedToTheCaller() {
        try (var node = new TestFetchService(new EmptyPartitionRegistry(), PeerChannels.NONE)) {
            var caller = TestCallers.ANONYMOUS;
            TestQuotas.setQuota(node.resources, QuotaKey.REQUEST_PERCENTAGE, 1e-6);
            var quota = node.resources.quotas().throttle(QuotaKey.REQUEST_PERCENTAGE, caller, "");
            assertThat(quota.delayMs()).isZero();
            var filter = new FilterSpec(FilterSpec.Mode.REGEX, "a{100}");

            node.service
                    .workers(caller, filter, false)
                    .execute(() -> RecordMatcher.compile(filter));

            await("a delay").until(() -> quota.delayMs() > 0);
        }
    }
}
