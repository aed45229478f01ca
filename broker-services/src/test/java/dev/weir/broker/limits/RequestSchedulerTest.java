// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.ResourceOwner;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// Tests the order in which [RequestScheduler] admits requests, with a manual clock and timer.
class RequestSchedulerTest {
    private final ArrayDeque<Runnable> timers = new ArrayDeque<>();
    private final List<Long> pausesMs = new ArrayList<>();
    private final List<String> served = new ArrayList<>();
    private long nowNs;
    private long queueAgeMs;
    private final RequestScheduler scheduler =
            new RequestScheduler(
                    (task, delayNs) -> {
                        timers.add(task);
                        pausesMs.add(delayNs / 1_000_000);
                    },
                    () -> queueAgeMs,
                    () -> nowNs);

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

        while (!timers.isEmpty()) {
            timers.remove().run();
        }

        assertThat(served).containsExactly("alice", "alice", "bob", "alice", "bob");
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
                () -> ResourceOwner.user("alice"),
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

        assertThat(served).containsExactly("many", "many", "one", "many", "one");
    }

    private void send(String user, long costMs) {
        send(ResourceOwner.user(user), costMs);
    }

    private void send(ResourceOwner owner, long costMs) {
        Runnable request =
                () ->
                        scheduler.time(
                                () -> owner,
                                () -> {
                                    served.add(owner.name());
                                    nowNs += costMs * 1_000_000;
                                });
        if (scheduler.admitOrQueue(() -> owner, request)) {
            request.run();
        }
    }
}
