// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import dev.weir.time.Clock;

import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Model-checks [Mailbox] with Lincheck, which explores the thread interleavings of a few
/// concurrent offers.
@Tag("long")
class MailboxLincheckTest {

    private static final int INVOCATIONS = 150;

    /// Sums events in non-volatile fields, so that overlapping turns or a missing happens-before
    /// edge produce a wrong sum.
    private static final class SummingHandler implements MailboxHandler<Integer> {
        private int total;
        private int events;
        private boolean inTurn;
        private boolean broken;

        @Override
        public void onEvent(Integer event) {
            broken |= inTurn;
            inTurn = true;
            total += event;
            events++;
            inTurn = false;
        }

        @Override
        public void onTurnEnd() {
            broken |= inTurn;
        }

        @Override
        public void onFailure(Throwable failure) {
            broken = true;
        }
    }

    @Test
    void processesEachAcceptedEventOnceWithoutOverlap() {
        Lincheck.runConcurrentTest(INVOCATIONS, () -> run(8, List.of(1, 2), List.of(4, 8)));
    }

    @Test
    void processesAcceptedButNeverRejectedEvents() {
        Lincheck.runConcurrentTest(INVOCATIONS, () -> run(1, List.of(1, 2), List.of(4)));
    }

    @Test
    void postedEventIsNeverLost() {
        Lincheck.runConcurrentTest(
                INVOCATIONS,
                () -> {
                    var sum = new SummingHandler();
                    var workers = new ConcurrentLinkedQueue<Runnable>();
                    var mailbox = new Mailbox<>(8, sum, workers::add, Clock.of(() -> 0, () -> 0));
                    var other = new Thread(() -> mailbox.post(1));
                    other.start();
                    mailbox.offerInline(2);
                    join(other);
                    runAll(workers);
                    check(!sum.broken, "two turns overlapped");
                    check(sum.total == 3, "an event was lost");
                });
    }

    private static void run(int capacity, List<Integer> first, List<Integer> second) {
        var sum = new SummingHandler();
        var workers = new ConcurrentLinkedQueue<Runnable>();
        var mailbox = new Mailbox<>(capacity, sum, workers::add, Clock.of(() -> 0, () -> 0));
        var accepted = new ArrayList<Integer>();
        var acceptedByOther = new ArrayList<Integer>();
        var other = new Thread(() -> offerAll(mailbox, second, acceptedByOther));
        other.start();
        offerAll(mailbox, first, accepted);
        join(other);
        runAll(workers);

        accepted.addAll(acceptedByOther);
        check(!sum.broken, "two turns overlapped");
        check(sum.events == accepted.size(), "the numbers of processed and accepted events differ");
        var total = 0;
        for (var event : accepted) {
            total += event;
        }
        check(sum.total == total, "the processed events are not the accepted ones");
        check(mailbox.size() == 0, "the mailbox is not empty");
    }

    /// Avoids an assertion library, whose code Lincheck would explore too.
    private static void check(boolean condition, String broken) {
        if (!condition) {
            throw new AssertionError(broken);
        }
    }

    private static void offerAll(
            Mailbox<Integer> mailbox, List<Integer> events, List<Integer> accepted) {
        for (var event : events) {
            if (mailbox.offerInline(event)) {
                accepted.add(event);
            }
        }
    }

    private static void runAll(ConcurrentLinkedQueue<Runnable> workers) {
        Runnable task;
        while ((task = workers.poll()) != null) {
            task.run();
        }
    }

    private static void join(Thread thread) {
        try {
            thread.join();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
