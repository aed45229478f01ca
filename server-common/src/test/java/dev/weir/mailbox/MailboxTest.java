// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Tests the ordering, capacity and turn limits of [Mailbox]. A turn is one run of a mailbox. Most
/// tests run the worker tasks explicitly.
class MailboxTest {

    private final ArrayDeque<Runnable> workers = new ArrayDeque<>();
    private final List<String> processed = new ArrayList<>();

    /// Records each callback and runs a test-supplied action at the end of each turn.
    private final class RecordingHandler implements MailboxHandler<String> {
        private final String name;
        private Consumer<List<String>> atEnd = _ -> {};
        private final List<String> turn = new ArrayList<>();

        RecordingHandler(String name) {
            this.name = name;
        }

        @Override
        public void onEvent(String event) {
            if (event.equals("bad")) {
                throw new IllegalStateException("bad event");
            }
            turn.add(event);
            processed.add(name + event);
        }

        @Override
        public void onTurnEnd() {
            processed.add(name + "end");
            var events = List.copyOf(turn);
            turn.clear();
            atEnd.accept(events);
        }

        @Override
        public void onFailure(Throwable failure) {
            processed.add(name + "failed");
        }
    }

    private Mailbox<String> mailbox(MailboxHandler<String> handler, int capacity) {
        return new Mailbox<>(capacity, handler, workers::add, Clock.of(() -> 0, () -> 0));
    }

    @Test
    void drainsInlineWhenIdle() {
        var mailbox = mailbox(new RecordingHandler("a"), 8);

        mailbox.offerInline("1");

        assertThat(processed).containsExactly("a1", "aend");
        assertThat(workers).isEmpty();
    }

    @Test
    void postInlineIgnoresCapacity() {
        var mailbox = mailbox(new RecordingHandler("a"), 1);
        mailbox.post("1");
        workers.remove().run();
        processed.clear();

        mailbox.postInline("2");
        mailbox.post("3");
        mailbox.postInline("4");

        // Event 3 has already scheduled a worker, which also processes event 4.
        assertThat(processed).containsExactly("a2", "aend");
        workers.remove().run();
        assertThat(processed).containsExactly("a2", "aend", "a3", "a4", "aend");
    }

    @Test
    void postInlineEventPrecedesEventsFromCallback() {
        var mailbox = mailbox(new RecordingHandler("a"), 8);

        mailbox.postInline("1", () -> mailbox.offerInline("2"));

        assertThat(processed).containsExactly("a1", "a2", "aend");
        assertThat(workers).isEmpty();
    }

    @Test
    void postAndOfferRunOnWorker() {
        var mailbox = mailbox(new RecordingHandler("a"), 8);

        mailbox.post("1");
        mailbox.offer("2");

        assertThat(processed).isEmpty();
        assertThat(workers).hasSize(1);
        workers.remove().run();
        assertThat(processed).containsExactly("a1", "a2", "aend");
    }

    @Test
    void rejectsOffersButNotPostsWhenFull() {
        var mailbox = mailbox(new RecordingHandler("a"), 2);

        assertThat(mailbox.offer("1")).isTrue();
        assertThat(mailbox.offer("2")).isTrue();
        assertThat(mailbox.offer("3")).isFalse();
        assertThat(mailbox.offerInline("4")).isFalse();
        mailbox.post("5");

        workers.remove().run();
        assertThat(processed).containsExactly("a1", "a2", "a5", "aend");
        assertThat(mailbox.offer("6")).isTrue();
    }

    @Test
    void handsOffToWorkerAfterMaxEventsPerTurn() {
        var mailbox = mailbox(new RecordingHandler("a"), 64);
        for (var i = 0; i < 40; i++) {
            mailbox.offer("e");
        }

        workers.remove().run();

        assertThat(processed).hasSize(Mailbox.MAX_EVENTS_PER_TURN + 1).last().isEqualTo("aend");
        assertThat(workers).hasSize(1);
        workers.remove().run();
        assertThat(processed).hasSize(42);
        assertThat(workers).isEmpty();
    }

    @Test
    void endsTurnAtTimeLimit() {
        var nowNs = new AtomicLong();
        var mailbox =
                new Mailbox<>(
                        64,
                        new RecordingHandler("a"),
                        workers::add,
                        Clock.of(() -> nowNs.addAndGet(60_000), () -> 0));
        for (var i = 0; i < 10; i++) {
            mailbox.offer("e");
        }

        workers.remove().run();

        assertThat(processed).containsExactly("ae", "ae", "aend");
        assertThat(workers).hasSize(1);
    }

    @Test
    void offerDuringTurnRunsAfterItOnSameThread() {
        var b = new RecordingHandler("b");
        var mailboxB = mailbox(b, 8);
        var a = new RecordingHandler("a");
        var mailboxA = mailbox(a, 8);
        a.atEnd =
                events -> {
                    if (events.contains("1")) {
                        mailboxB.offerInline("x");
                        mailboxA.offerInline("2");
                        processed.add("still in a");
                    }
                };

        mailboxA.offerInline("1");

        assertThat(processed)
                .containsExactly("a1", "aend", "still in a", "bx", "bend", "a2", "aend");
        assertThat(workers).isEmpty();
    }

    @Test
    void handsOffToWorkerAfterLongTurn() {
        var nowNs = new AtomicLong();
        var handler = new RecordingHandler("a");
        var mailbox = new Mailbox<>(8, handler, workers::add, Clock.of(nowNs::get, () -> 0));
        handler.atEnd =
                events -> {
                    if (events.contains("1")) {
                        mailbox.offerInline("2");
                        nowNs.addAndGet(Mailbox.MAX_TURN_NS);
                    }
                };

        mailbox.offerInline("1");

        assertThat(processed).containsExactly("a1", "aend");
        assertThat(workers).hasSize(1);
    }

    @Test
    void handsOffLongWakeUpChainToWorkers() {
        var mailboxes = new ArrayList<Mailbox<String>>();
        for (var i = 0; i < 40; i++) {
            mailboxes.add(mailbox(new RecordingHandler("m"), 8));
        }
        var first = new RecordingHandler("a");
        first.atEnd = _ -> mailboxes.forEach(mailbox -> mailbox.offerInline("e"));

        mailbox(first, 8).offerInline("1");

        var served = processed.stream().filter("me"::equals).count();
        assertThat(served).isBetween(1L, 16L);
        assertThat(workers).hasSize((int) (40 - served));
    }

    @Test
    void continuesAfterEventThrows() {
        var mailbox = mailbox(new RecordingHandler("a"), 8);
        mailbox.offer("bad");
        mailbox.offer("2");

        workers.remove().run();

        assertThat(processed).containsExactly("afailed", "a2", "aend");
        assertThat(mailbox.size()).isZero();
    }

    @Test
    void concurrentSendersLoseNoEventsAndTurnsNeverOverlap() throws Exception {
        var threads = 8;
        var eventsEach = 20_000;
        var state = new OverlapDetector();
        try (var pool = Executors.newFixedThreadPool(3)) {
            var mailbox = new Mailbox<>(256, state, pool, Clock.SYSTEM);
            var start = new CountDownLatch(1);
            var senders = new ArrayList<Thread>();
            for (var t = 0; t < threads; t++) {
                var inline = t % 2 == 0;
                senders.add(
                        Thread.ofPlatform()
                                .start(() -> sendAll(mailbox, start, eventsEach, inline)));
            }
            start.countDown();
            for (var sender : senders) {
                sender.join();
            }
            await("the mailbox is empty").until(() -> mailbox.size() == 0);
        }
        assertThat(state.shared).isFalse();
        assertThat(state.events).isEqualTo((long) threads * eventsEach);
    }

    private static void sendAll(
            Mailbox<Integer> mailbox, CountDownLatch start, int events, boolean inline) {
        try {
            start.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        for (var i = 0; i < events; i++) {
            while (!(inline ? mailbox.offerInline(i) : mailbox.offer(i))) {
                Thread.yield();
            }
        }
    }

    private static final class OverlapDetector implements MailboxHandler<Integer> {
        private long events;
        private boolean inTurn;
        private boolean shared;

        @Override
        public void onEvent(Integer event) {
            shared |= inTurn;
            inTurn = true;
            events++;
            inTurn = false;
        }

        @Override
        public void onTurnEnd() {
            shared |= inTurn;
        }

        @Override
        public void onFailure(Throwable failure) {
            shared = true;
        }
    }
}
