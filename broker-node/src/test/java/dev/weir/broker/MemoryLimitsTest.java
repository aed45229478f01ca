// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.MemoryBudget.Admission;
import dev.weir.replica.core.ReplicationLane;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;

/// Tests that the budgets of [MemoryLimits] together stay within the configured percentage of the
/// heap.
class MemoryLimitsTest {

    private static final int REQUEST_BYTES = 1_000;

    @ParameterizedTest
    @CsvSource({"67108864, 1", "67108864, 10", "536870912, 30", "100000007, 50"})
    void heldAndWaitingBytesFitWithinHeapPercentage(long heapBytes, int percent) {
        var shares = MemoryLimits.of(heapBytes, percent);

        long taken = 0;
        for (var budget : budgets(shares)) {
            taken += fill(budget);
        }

        assertThat(taken)
                .isLessThanOrEqualTo(heapBytes / 100 * percent)
                .isGreaterThan(heapBytes / 100 * percent * 9 / 10);
    }

    private static List<MemoryBudget> budgets(MemoryLimits shares) {
        var budgets = new ArrayList<MemoryBudget>();
        budgets.add(new MemoryBudget(shares.clientBytes()));
        budgets.add(new MemoryBudget(shares.forwardedBytes()));
        for (var _ : ReplicationLane.values()) {
            budgets.add(new MemoryBudget(shares.laneBytes()));
        }
        return budgets;
    }

    /// Acquires memory until a request is rejected, and returns the bytes that were admitted or
    /// queued.
    private static long fill(MemoryBudget budget) {
        long taken = 0;
        while (budget.acquire(REQUEST_BYTES, () -> {}) != Admission.REJECTED) {
            taken += REQUEST_BYTES;
        }
        return taken;
    }
}
