// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Tests the order in which [RequestScheduler] admits requests, with a manual clock and timer.
class RequestSchedulerTest {
    private final ArrayDeque<Runnable> timers = new ArrayDeque<>();
    private final List<Long> pausesMs = new ArrayList<>();
    private final List<String> served = new ArrayList<>();
    private final Map<ResourceOwner, Long> servedMs = new HashMap<>();
    private long nowNs;
    private long pausedNs;
    private int cpuClockReads;
    private long queueAgeMs;
    private final RequestScheduler scheduler =
            new RequestScheduler(
                    (delay, unit, task) -> {
                        timers.add(task);
                        pausesMs.add(unit.toMillis(delay));
                        return new CompletableFuture<>();
                    },
                    () -> queueAgeMs,
                    Clock.of(() -> nowNs, () -> 0),
                    () -> {
                        cpuClockReads++;
                        return nowNs - pausedNs;
                    });

    @Test
    void shortRequestOnAnIdleLoopReadsTheCpuClockOnce() {
        send("alice", 1);

        assertThat(cpuClockReads).isOne();
    }

    @Test
    void burstIsInterruptedAfterEachSlice() {
        for (int i = 0; i < 8; i++) {
            send("alice", 2);
        }
        assertThat(served).hasSize(3);

        timers.remove().run();
        assertThat(served).hasSize(6);

        timers.remove().run();
        assertThat(served).hasSize(8);
        assertThat(timers).isEmpty();
        assertThat(pausesMs).containsOnly(0L);
    }

    @Test
    void newOwnerDoesNotWaitForTheBacklogOfAnother() {
        for (int i = 0; i < 100; i++) {
            send("tenant", 5);
        }
        timers.remove().run();

        send("alice", 1);
        send("alice", 1);
        timers.remove().run();

        assertThat(served).containsExactly("tenant", "tenant", "alice", "alice", "tenant");
    }

    @Test
    void ownersWithBacklogsAlternate() {
        for (int i = 0; i < 3; i++) {
            send("alice", 5);
        }
        for (int i = 0; i < 2; i++) {
            send("bob", 5);
        }

        runTimers();

        assertThat(served).containsExactly("alice", "bob", "alice", "bob", "alice");
    }

    @Test
    void ownerOfSmallRequestsWaitsForOnlyOneLargeRequest() {
        for (int i = 0; i < 10; i++) {
            send("tenant", 40);
        }
        for (int i = 0; i < 5; i++) {
            sendDuringPause(ResourceOwner.user("alice"), 1, 90);
        }

        runTimers();

        assertThat(served.subList(0, 7))
                .containsExactly("tenant", "alice", "alice", "alice", "alice", "alice", "tenant");
    }

    @Test
    void clientIdsOfOneAddressGetEqualCpuTime() {
        var tenant = ResourceOwner.address("host", "tenant");
        var alice = ResourceOwner.address("host", "alice");
        for (int i = 0; i < 100; i++) {
            send(tenant, 40);
        }
        for (int i = 0; i < 1_000; i++) {
            send(alice, 1);
        }

        while (servedMs.getOrDefault(tenant, 0L) < 400) {
            timers.remove().run();
        }

        assertThat(servedMs.get(alice)).isBetween(360L, 400L);
    }

    @Test
    void streamOfNewClientIdsDoesNotStarveAnOwnerInDebt() {
        send(ResourceOwner.address("host", "large"), 40);
        send(ResourceOwner.address("host", "large"), 40);

        for (int i = 0; i < 20; i++) {
            send(ResourceOwner.address("host", "id-" + i), 5);
            timers.remove().run();
        }

        assertThat(servedMs).containsEntry(ResourceOwner.address("host", "large"), 80L);
    }

    @Test
    void ownerIsNotPausedForPausesOfTheProcess() {
        for (int i = 0; i < 3; i++) {
            sendDuringPause(ResourceOwner.user("alice"), 1, 1_000);
        }

        runTimers();

        assertThat(served).hasSize(3);
        assertThat(pausesMs).containsOnly(0L);
    }

    @Test
    void requestKeepsItsTurnIfTheThreadIsSuspendedBeforeItStarts() {
        send("alice", 5);
        // A connection asks again when its turn comes, and before each further request.
        scheduler.admitOrQueue(
                () -> ResourceOwner.user("bob"),
                () -> {
                    nowNs += 10 * RequestScheduler.SLICE_NS;
                    pausedNs += 10 * RequestScheduler.SLICE_NS;
                    send("bob", 1);
                    send("bob", 1);
                });

        timers.remove().run();
        assertThat(served).containsExactly("alice", "bob");

        timers.remove().run();
        assertThat(served).containsExactly("alice", "bob", "bob");
    }

    @Test
    void slicesAreFollowedByBoundedPausesWhileQueuesAge() {
        queueAgeMs = RequestScheduler.MAX_QUEUE_AGE_MS + 1;
        send("alice", 6);
        send("alice", 200);
        send("alice", 6);

        timers.remove().run();
        queueAgeMs = 0;
        timers.remove().run();

        assertThat(served).hasSize(3);
        assertThat(pausesMs).containsExactly(18L, 100L, 0L);
    }

    @Test
    void ownerOfRepeatedLongRequestsIsPausedAlone() {
        send("tenant", 9_000);
        timers.remove().run();
        send("tenant", 1_000);
        var endOfPause = timers.remove();
        timers.remove().run();
        assertThat(pausesMs).containsExactly(0L, 3_000L, 0L);

        send("tenant", 1);
        send("alice", 1);
        assertThat(served).containsExactly("tenant", "tenant", "alice");
        assertThat(timers).isEmpty();

        endOfPause.run();
        timers.remove().run();
        assertThat(served).endsWith("alice", "tenant");
    }

    @Test
    void isolatedLongRequestsCauseNoPause() {
        send("alice", 1_000);
        timers.remove().run();
        nowNs += RequestScheduler.LONG_REQUEST_WINDOW_NS;
        send("alice", 1_000);

        assertThat(pausesMs).containsOnly(0L);
    }

    @Test
    void requestThatThrowsDoesNotStrandTheOthers() {
        send("alice", 5);
        scheduler.admitOrQueue(
                () -> ResourceOwner.user("carol"),
                () -> {
                    throw new IllegalStateException("injected");
                });
        send("bob", 1);

        assertThatThrownBy(timers.remove()::run).hasMessage("injected");
        timers.remove().run();

        assertThat(served).containsExactly("alice", "bob");
    }

    @Test
    void clientIdsOfOneAddressShareItsSlices() {
        for (int i = 0; i < 10; i++) {
            send(ResourceOwner.address("many", "id-" + i), 5);
        }
        for (int i = 0; i < 2; i++) {
            send(ResourceOwner.address("one", ""), 5);
        }

        for (int i = 0; i < 4; i++) {
            timers.remove().run();
        }

        assertThat(served).containsExactly("many", "one", "many", "one", "many");
    }

    private void runTimers() {
        while (!timers.isEmpty()) {
            timers.remove().run();
        }
    }

    private void send(String user, long costMs) {
        send(ResourceOwner.user(user), costMs);
    }

    private void send(ResourceOwner owner, long costMs) {
        sendDuringPause(owner, costMs, 0);
    }

    /// Sends a request that a pause of the process interrupts.
    private void sendDuringPause(ResourceOwner owner, long costMs, long pauseMs) {
        Runnable request =
                () ->
                        scheduler.time(
                                () -> owner,
                                () -> {
                                    served.add(owner.name());
                                    servedMs.merge(owner, costMs, Long::sum);
                                    nowNs += (costMs + pauseMs) * 1_000_000;
                                    pausedNs += pauseMs * 1_000_000;
                                });
        if (scheduler.admitOrQueue(() -> owner, request)) {
            request.run();
        }
    }
}
