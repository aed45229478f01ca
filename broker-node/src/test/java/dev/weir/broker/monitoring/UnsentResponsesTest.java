// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

/// Tests which senders [UnsentResponses] interrupts.
class UnsentResponsesTest {

    private final UnsentResponses unsent = new UnsentResponses(100);
    private final CountDownLatch clientsRead = new CountDownLatch(1);

    /// Starts to send a response, and returns whether it is sent completely.
    private CompletableFuture<Boolean> send(int sizeBytes) {
        var added = new CompletableFuture<Boolean>();
        var sent =
                CompletableFuture.supplyAsync(
                        () -> {
                            unsent.add(sizeBytes);
                            added.complete(true);
                            try {
                                clientsRead.await();
                                return true;
                            } catch (InterruptedException _) {
                                return false;
                            } finally {
                                unsent.remove();
                            }
                        },
                        Thread::startVirtualThread);
        added.join();
        return sent;
    }

    @Test
    void interruptsOldestResponsesBeyondTheLimitButNotTheTwoNewest() {
        var first = send(40);
        var second = send(40);
        var third = send(20);
        assertThat(first).isNotDone();

        var fourth = send(500);
        assertThat(List.of(first.join(), second.join())).containsOnly(false);

        clientsRead.countDown();
        assertThat(List.of(third.join(), fourth.join())).containsOnly(true);
    }
}
