// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import static dev.weir.common.limits.ResourceOwner.SYSTEM;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Tests how [ResponseMemoryLimiter] limits and revokes the memory of responses.
class ResponseMemoryLimiterTest {

    private final AtomicLong nowMs = new AtomicLong();
    private final ResponseMemoryLimiter memory =
            new ResponseMemoryLimiter(1_000_000, Clock.of(() -> nowMs.get() * 1_000_000, () -> 0));

    @Test
    void rejectsPartAboveLimitAndReleasesEarlierParts() {
        var lease = memory.lease(SYSTEM);

        assertThat(lease.tryAdd(400_000)).isTrue();
        assertThat(lease.tryAdd(100_001)).isFalse();

        assertThat(lease.tryAdd(1)).isFalse();
        assertThat(memory.usedBytes()).isZero();
        assertThat(memory.rejections()).isEqualTo(1);
    }

    @Test
    void rejectsTheLargestOwnerAndKeepsTheResponsesOfSmallerOnes() {
        var large = ResourceOwner.user("large");
        var revoked = new AtomicInteger();
        assertThat(memory.lease(large).trySet(350_000)).isTrue();
        var slow = memory.lease(ResourceOwner.user("slow"));
        assertThat(slow.trySet(50_000)).isTrue();
        slow.onSerialized(revoked::incrementAndGet);
        nowMs.set(60_000);

        assertThat(memory.lease(large).trySet(50_000)).isFalse();

        assertThat(memory.lease(ResourceOwner.user("other")).trySet(50_000)).isTrue();
        assertThat(revoked).hasValue(0);
    }

    @Test
    void admitsSmallResponsesAtTheLimit() {
        assertThat(memory.lease(SYSTEM).trySet(memory.maxResponseBytes())).isTrue();

        assertThat(memory.lease(SYSTEM).trySet(ResponseMemoryLimiter.MAX_UNCOUNTED_BYTES)).isTrue();
        assertThat(memory.lease(SYSTEM).trySet(ResponseMemoryLimiter.MAX_UNCOUNTED_BYTES + 1))
                .isFalse();
    }

    @Test
    void revokesOnlyOverdueResponsesAndOnlyAsManyAsNeeded() {
        var revoked = new AtomicInteger();
        for (int i = 0; i < 4; i++) {
            var unread = memory.lease(SYSTEM);
            assertThat(unread.trySet(200_000)).isTrue();
            unread.onSerialized(revoked::incrementAndGet);
        }

        nowMs.set(5_199);
        assertThat(memory.lease(SYSTEM).trySet(200_000)).isFalse();
        nowMs.set(5_200);
        assertThat(memory.lease(SYSTEM).trySet(600_000)).isFalse();
        assertThat(revoked).hasValue(0);

        assertThat(memory.lease(SYSTEM).trySet(200_000)).isTrue();
        assertThat(revoked).hasValue(1);
        assertThat(memory.usedBytes()).isEqualTo(1_000_000);
    }
}
