// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;

import org.junit.jupiter.api.Test;

/// Tests how the objects parsed from Kafka requests are charged to the memory budget.
class RequestMemoryTrackerTest {

    private final MemoryBudget budget = new MemoryBudget(1_000_000);

    @Test
    void rejectsSecondRequestThatExpandsGreatlyWhenParsed() {
        var first = admit(100_000);
        var second = admit(100_000);
        var ordinary = admit(100_000);

        assertThat(first.tryAddObjects(5_000_000)).isTrue();
        assertThat(second.tryAddObjects(2_000_000)).isFalse();
        assertThat(ordinary.tryAddObjects(400_000)).isTrue();

        first.releaseAll();
        second.releaseAll();
        ordinary.releaseAll();
        assertThat(budget.usedBytes()).isZero();
    }

    private RequestMemoryTracker admit(long frameBytes) {
        assertThat(budget.tryAcquire(frameBytes)).isTrue();
        return new RequestMemoryTracker(budget, frameBytes);
    }
}
