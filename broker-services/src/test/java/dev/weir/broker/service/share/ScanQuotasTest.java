// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.limits.quota.TestQuotas;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.security.QuotaKey;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;

/// Tests how the scans of share groups are charged to their owners, and delayed.
class ScanQuotasTest {

    private static final ResourceOwner ALICE = ResourceOwner.user("alice");
    private static final ResourceOwner BOB = ResourceOwner.user("bob");

    private final RequestResources resources = TestResources.create();
    private final ScanQuotas quotas = new ScanQuotas(resources.quotas());

    @Test
    void chargesOnlyTheOwnerAndNeverTheNodes() {
        TestQuotas.setQuota(resources, QuotaKey.REQUEST_PERCENTAGE, 1e-6);

        assertThat(quotas.runTimed(ALICE, () -> "done")).isEqualTo("done");
        assertThat(quotas.runTimed(ResourceOwner.SYSTEM, () -> "done")).isEqualTo("done");

        assertThat(quotas.isExceeded(ALICE)).isTrue();
        assertThat(quotas.isExceeded(BOB)).isFalse();
        assertThat(quotas.isExceeded(ResourceOwner.SYSTEM)).isFalse();
    }

    @Test
    void delayedScansOfOneUserRunOneAtATime() {
        var _ =
                quotas.runDelayed(
                        ALICE,
                        BlockingSteps.nowMs(),
                        new CompletableFuture<>(),
                        () -> {
                            // The first refusal must not let the second scan pass.
                            assertThatThrownBy(() -> runDelayed(ALICE, 0))
                                    .hasMessageContaining("request_percentage");
                            assertThatThrownBy(() -> runDelayed(ALICE, 20))
                                    .hasMessageContaining("request_percentage");
                            return runDelayed(BOB, 0);
                        });

        assertThat(runDelayed(ALICE, 60_000)).isTrue();
    }

    private boolean runDelayed(ResourceOwner owner, long maxWaitMs) {
        return quotas.runDelayed(
                owner, BlockingSteps.nowMs() + maxWaitMs, new CompletableFuture<>(), () -> true);
    }
}
