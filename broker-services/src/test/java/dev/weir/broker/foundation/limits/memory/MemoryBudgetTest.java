// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.limits.memory.MemoryBudget.Admission;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests how [MemoryBudget] admits, queues and rejects requests.
class MemoryBudgetTest {

    private final MemoryBudget budget = new MemoryBudget(100);
    private final List<String> ran = new ArrayList<>();

    @Test
    void admitsWhatFitsAndQueuesTheRestInOrder() {
        assertThat(acquire(60, "a")).isEqualTo(Admission.ADMITTED);
        assertThat(acquire(60, "b")).isEqualTo(Admission.QUEUED);
        assertThat(acquire(10, "c")).isEqualTo(Admission.QUEUED);
        assertThat(ran).isEmpty();

        budget.release(60);

        assertThat(ran).containsExactly("b", "c");
        assertThat(budget.usedBytes()).isEqualTo(70);
    }

    @Test
    void rejectsRequestWhenQueueWouldExceedLimit() {
        acquire(100, "a");
        acquire(80, "b");

        assertThat(acquire(21, "c")).isEqualTo(Admission.REJECTED);
        assertThat(acquire(20, "d")).isEqualTo(Admission.QUEUED);
    }

    @Test
    void admitsOversizedRequestAlone() {
        assertThat(acquire(1_000, "large")).isEqualTo(Admission.ADMITTED);
        assertThat(budget.tryAcquire(1)).isFalse();

        budget.release(1_000);

        assertThat(budget.tryAcquire(1)).isTrue();
    }

    @Test
    void admitsAnOversizedRequestBesideSmallLongLivedOnes() {
        acquire(26, "long poll");
        assertThat(acquire(1_000, "large")).isEqualTo(Admission.QUEUED);

        budget.release(1);

        assertThat(ran).containsExactly("large");
    }

    @Test
    void cancellingTheFirstWaiterAdmitsTheNext() {
        acquire(60, "a");
        var first = budget.await(60, () -> ran.add("b"));
        budget.await(10, () -> ran.add("c"));

        first.cancel();

        assertThat(ran).containsExactly("c");
        assertThat(budget.usedBytes()).isEqualTo(70);
    }

    @Test
    void unallocatedWaitersDoNotCauseRejections() {
        acquire(100, "a");
        budget.await(100, () -> {});

        assertThat(acquire(100, "b")).isEqualTo(Admission.QUEUED);
    }

    @Test
    void failingContinuationDoesNotBlockOtherWaiters() {
        acquire(100, "a");
        budget.acquire(
                40,
                () -> {
                    throw new IllegalStateException("injected failure");
                });
        acquire(40, "b");

        budget.release(100);
        acquire(40, "c");
        budget.release(40);

        assertThat(ran).containsExactly("b", "c");
    }

    @Test
    void admitsLongQueueWithoutRecursion() {
        var one = new MemoryBudget(10_000);
        one.acquire(10_000, () -> {});
        for (int i = 0; i < 10_000; i++) {
            // Each waiter releases its byte as soon as it is admitted.
            one.acquire(1, () -> one.release(1));
        }

        one.release(10_000);

        assertThat(one.usedBytes()).isZero();
    }

    @Test
    void dischargeReportsWhetherWaiterFitsWithoutAdmittingIt() {
        var admitted = new AtomicInteger();
        budget.charge(90);
        budget.acquire(50, admitted::incrementAndGet);

        assertThat(budget.discharge(30)).isFalse();
        assertThat(budget.discharge(20)).isTrue();
        assertThat(admitted).hasValue(0);

        budget.release(0);
        assertThat(admitted).hasValue(1);
        assertThat(budget.discharge(40)).isFalse();
    }

    @Test
    void doubleReleaseThrows() {
        acquire(10, "a");
        budget.release(10);

        assertThatThrownBy(() -> budget.release(10)).isInstanceOf(IllegalStateException.class);
    }

    private Admission acquire(long bytes, String name) {
        return budget.acquire(bytes, () -> ran.add(name));
    }
}
