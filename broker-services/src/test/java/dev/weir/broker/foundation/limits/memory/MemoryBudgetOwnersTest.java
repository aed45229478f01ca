// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.MemoryBudget.Admission;
import dev.weir.common.limits.FairShare.Holding;
import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests that a [MemoryBudget] divides memory fairly among users and clients, so that a heavy user
/// does not block the others. Also tests parent budgets, which limit the combined usage of several
/// budgets.
class MemoryBudgetOwnersTest {

    private static final ResourceOwner LARGE = ResourceOwner.user("large");
    private static final ResourceOwner SMALL = ResourceOwner.user("small");

    private final MemoryBudget budget = new MemoryBudget(1_000);
    private final MemoryBudget large = budget.forOwner(LARGE);
    private final MemoryBudget small = budget.forOwner(SMALL);
    private final List<String> ran = new CopyOnWriteArrayList<>();

    @Test
    void smallOwnerDoesNotWaitBehindTheLargest() {
        assertThat(large.tryAcquire(750)).isTrue();
        large.await(100, () -> ran.add("first"));
        large.await(10, () -> ran.add("second"));

        assertThat(small.tryAcquire(100)).isTrue();
        assertThat(ran).isEmpty();

        large.release(750);
        assertThat(ran).containsExactly("first", "second");
    }

    @Test
    void largestOwnerCannotFillTheQueue() {
        assertThat(large.tryAcquire(700)).isTrue();
        assertThat(small.tryAcquire(200)).isTrue();

        assertThat(large.acquire(600, () -> {})).isEqualTo(Admission.QUEUED);
        assertThat(large.acquire(250, () -> {})).isEqualTo(Admission.REJECTED);
        assertThat(small.acquire(150, () -> {})).isEqualTo(Admission.QUEUED);
    }

    @Test
    void oversizedRequestsRunOneAtATimeAndDelayNoOtherOwner() {
        assertThat(large.tryAcquire(5_000)).isTrue();
        large.await(5_000, () -> ran.add("large"));
        budget.forOwner(ResourceOwner.user("third")).await(5_000, () -> ran.add("third"));

        assertThat(small.tryAcquire(800)).isTrue();
        assertThat(budget.usage("test").owners())
                .containsExactly(new Holding(LARGE, 5_000), new Holding(SMALL, 800));

        large.release(5_000);
        assertThat(ran).containsExactly("large");
        large.await(5_000, () -> ran.add("large again"));
        large.release(5_000);
        assertThat(ran).containsExactly("large", "third");
    }

    @Test
    void clientWithoutAnIdDoesNotWaitForTheOtherClientsOfItsAddress() {
        assertThat(budget.forOwner(ResourceOwner.address("host", "a")).tryAcquire(400)).isTrue();
        assertThat(budget.forOwner(ResourceOwner.address("host", "b")).tryAcquire(350)).isTrue();
        var unnamed = budget.forOwner(ResourceOwner.address("host", ""));
        assertThat(unnamed.tryAcquire(40)).isTrue();

        unnamed.await(30, () -> ran.add("unnamed"));
        assertThat(ran).isEmpty();
        unnamed.release(40);
        assertThat(ran).containsExactly("unnamed");

        assertThat(unnamed.tryAcquire(300)).isTrue();
    }

    @Test
    void oversizedRequestWaitsWhileTheNodeItselfHoldsMoreThanTheLimit() {
        budget.charge(1_001);
        small.await(10, () -> ran.add("small"));
        assertThat(ran).isEmpty();

        budget.release(1_001);

        assertThat(ran).containsExactly("small");
    }

    @Test
    void chargeBeyondTheShareDelaysOnlyItsOwner() {
        large.charge(3_000);

        assertThat(large.tryAcquire(1)).isFalse();
        assertThat(large.tryAcquireAhead(1)).isTrue();
        assertThat(small.tryAcquire(700)).isTrue();
    }

    @Test
    void requestsThatHaveHardlyArrivedReserveNothing() {
        for (int i = 0; i < 20; i++) {
            assertThat(large.partialRequest(30_000).tryGrow(0, 1)).isTrue();
        }

        assertThat(budget.usedBytes()).isEqualTo(20);
        assertThat(large.tryAcquire(700)).isTrue();
        assertThat(small.tryAcquire(5_000)).isTrue();
    }

    @Test
    void ownersRequestsCompleteWhileAnotherHoldsItsShareAndTheExcess() {
        assertThat(large.tryAcquire(800)).isTrue();
        assertThat(large.tryAcquire(5_000)).isTrue();
        var steps = new ArrayDeque<Runnable>();

        for (int i = 0; i < 50; i++) {
            steps.add(new Upload(small, 100, 10, steps));
        }
        while (!steps.isEmpty()) {
            steps.remove().run();
        }

        assertThat(ran).hasSize(50);
    }

    @Test
    void interleavedPartialRequestsNeverDeadlockAndStayBounded() {
        int maxRequestBytes = 3_000;
        for (int seed = 0; seed < 100; seed++) {
            var random = new Random(seed);
            var steps = new ArrayList<Runnable>();
            ran.clear();
            for (int i = 0; i < 30; i++) {
                var owner =
                        random.nextInt(8) == 0
                                ? ResourceOwner.SYSTEM
                                : ResourceOwner.address(
                                        "host" + random.nextInt(2), "id" + random.nextInt(3));
                int size = 2 + random.nextInt(random.nextInt(4) == 0 ? maxRequestBytes - 2 : 300);
                steps.add(
                        new Upload(
                                budget.forOwner(owner), size, 1 + random.nextInt(size - 1), steps));
            }

            while (!steps.isEmpty()) {
                steps.remove(random.nextInt(steps.size())).run();
                assertThat(budget.usedBytes())
                        .isLessThanOrEqualTo(
                                1_000 + MemoryBudget.excessBytes(1_000) + maxRequestBytes);
            }

            assertThat(ran).as("seed %d", seed).hasSize(30);
            assertThat(budget.usedBytes()).isZero();
        }
    }

    @Test
    void admitsAnOwnerWhoseQueueIsBehindThoseOfManyOthers() {
        assertThat(large.tryAcquire(5_000)).isTrue();
        budget.charge(1_000);
        var blocked = new ArrayList<MemoryBudget.Waiter>();
        for (int i = 0; i < 100; i++) {
            blocked.add(budget.forOwner(ResourceOwner.user("u" + i)).await(5_000, () -> {}));
        }
        small.await(10, () -> ran.add("small"));

        budget.release(1_000);

        await("the small request").until(() -> ran.contains("small"));
        blocked.forEach(MemoryBudget.Waiter::cancel);
    }

    @Test
    void parentLimitsTheSumAndResumesAfterAReleaseInAnotherBudget() {
        var parent = new ParentMemoryBudget(1_000);
        var first = new MemoryBudget(1_000, parent).forOwner(LARGE);
        var second = new MemoryBudget(1_000, parent).forOwner(LARGE);
        assertThat(first.tryAcquire(500)).isTrue();
        assertThat(second.tryAcquire(250)).isTrue();

        second.await(100, () -> ran.add("large"));

        assertThat(second.forOwner(SMALL).tryAcquire(100)).isTrue();
        assertThat(ran).isEmpty();
        first.release(500);
        await("the waiting request").until(() -> ran.contains("large"));
        assertThat(parent.usage("test").owners())
                .containsExactly(new Holding(LARGE, 350), new Holding(SMALL, 100));
    }

    @Test
    void parentCountsAQueuedRequestOnce() {
        var parent = new ParentMemoryBudget(10_000);
        var child = new MemoryBudget(1_000, parent).forOwner(LARGE);
        assertThat(child.tryAcquire(700)).isTrue();

        assertThat(child.acquire(300, () -> {})).isEqualTo(Admission.QUEUED);
        assertThat(parent.usage("test").usedBytes()).isEqualTo(1_000);

        child.release(700);
        child.release(300);
        assertThat(parent.usage("test").usedBytes()).isZero();
    }

    @Test
    void longLivedMemoryLeavesPartOfItsOwnersShareToRequests() {
        var parent = new ParentMemoryBudget(1_000);
        var sessions = MemoryBudget.lowPriority(10_000, parent).forOwner(LARGE);
        boolean isAdmitted = true;
        while (isAdmitted) {
            isAdmitted = sessions.tryAcquireWithinShare(10);
        }

        assertThat(new MemoryBudget(1_000, parent).forOwner(LARGE).tryAcquireWithinShare(150))
                .isTrue();
        assertThat(sessions.forOwner(SMALL).tryAcquireWithinShare(100)).isTrue();
    }

    @Test
    void backpressureLeavesSpaceForItsOwnersNewConnections() {
        var parent = new ParentMemoryBudget(10_000);
        var requests = new MemoryBudget(100_000, parent).forOwner(LARGE);
        var connections = MemoryBudget.lowPriority(100_000, parent).forOwner(LARGE);

        for (int i = 0; i < 60; i++) {
            requests.release(requests.usedBytes());
            boolean isAdmitted = true;
            while (isAdmitted) {
                isAdmitted = requests.tryAcquireWithinShare(10);
            }

            assertThat(connections.tryAcquireWithinShare(100)).isTrue();
        }
    }

    @Test
    void reservationWaitsForAnOwnerThatCameFirstAndLeavesMemoryForOthers() {
        var parent = new ParentMemoryBudget(1_000);
        var child = new MemoryBudget(10_000, parent);
        assertThat(child.forOwner(LARGE).tryAcquireWithinShare(600)).isTrue();

        new HeapReservation(parent).resize(500);

        assertThat(child.forOwner(LARGE).hasSpace(1)).isFalse();
        assertThat(child.forOwner(SMALL).hasSpace(80)).isTrue();
        child.forOwner(LARGE).release(600);
        assertThat(child.forOwner(LARGE).hasSpace(400)).isTrue();
        assertThat(child.forOwner(LARGE).hasSpace(401)).isFalse();
    }

    @Test
    void reservationsAddUpAndGrowOnlyIntoFreeMemory() {
        var parent = new ParentMemoryBudget(800);
        var client = new MemoryBudget(10_000, parent).forOwner(LARGE);
        var replicas = new HeapReservation(parent);
        var cache = new HeapReservation(parent);
        replicas.resize(200);
        assertThat(client.tryAcquireWithinShare(400)).isTrue();
        assertThat(cache.tryResize(201)).isFalse();
        client.release(400);
        assertThat(cache.tryResize(501)).isFalse();
        assertThat(cache.tryResize(500)).isTrue();

        replicas.resize(600);

        assertThat(cache.maxBytes()).isEqualTo(100);
        assertThat(client.hasSpace(80)).isTrue();
        assertThat(client.hasSpace(81)).isFalse();
        assertThat(cache.tryResize(0)).isTrue();
        assertThat(client.hasSpace(160)).isTrue();
    }

    @Test
    void onlyOneBudgetAtATimeOverdrawsTheParent() {
        var parent = new ParentMemoryBudget(2_000);
        var first = new MemoryBudget(1_000, parent).forOwner(LARGE);
        var second = new MemoryBudget(1_000, parent).forOwner(SMALL);
        var request = first.partialRequest(5_000);
        assertThat(request.tryGrow(0, 4_000)).isTrue();
        assertThat(request.isDelayingOthers()).isFalse();

        second.await(5_000, () -> ran.add("second"));

        assertThat(ran).isEmpty();
        assertThat(request.isDelayingOthers()).isTrue();
        assertThat(request.tryGrow(4_000, 1_000)).isTrue();
        first.release(5_000);
        await("the second request").until(() -> ran.contains("second"));
    }

    @Test
    void superUsersLargeRequestDoesNotWaitBehindUsers() {
        assertThat(large.tryAcquire(700)).isTrue();
        assertThat(small.tryAcquire(5_000)).isTrue();
        small.await(5_000, () -> ran.add("user"));
        budget.await(5_000, () -> ran.add("super user"));

        small.release(5_000);

        assertThat(ran).containsExactly("super user");
    }

    /// A request that arrives in steps, and is released one step after it is complete.
    private final class Upload implements Runnable {

        private final MemoryBudget share;
        private final MemoryBudget.PartialRequest request;
        private final int sizeBytes;
        private final int stepBytes;
        private final Collection<Runnable> steps;
        private int heldBytes;

        Upload(MemoryBudget share, int sizeBytes, int stepBytes, Collection<Runnable> steps) {
            this.share = share;
            this.request = share.partialRequest(sizeBytes);
            this.sizeBytes = sizeBytes;
            this.stepBytes = stepBytes;
            this.steps = steps;
        }

        @Override
        public void run() {
            if (heldBytes == sizeBytes) {
                share.release(sizeBytes);
                ran.add("complete");
                return;
            }
            int bytes = Math.min(stepBytes, sizeBytes - heldBytes);
            request.awaitGrowth(
                    heldBytes,
                    bytes,
                    () -> {
                        heldBytes += bytes;
                        steps.add(this);
                    });
        }
    }
}
