// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicReference;

/// A consumer for reactive libraries, which ask for as many records as they can take.
///
/// One subscriber gets them, on one virtual thread, each partition in order. A record counts as
/// processed when `onNext` has returned from it. The publisher has the consumer for itself and
/// closes it at the end, which commits.
///
/// A subscriber that asks for nothing is a program that does not poll: it keeps its partitions, and
/// loses its place only if others wait for one for longer than `rebalanceTimeout`.
public final class RecordPublisher implements Flow.Publisher<ConsumerRecord>, AutoCloseable {

    private final Consumer consumer;
    private final AtomicReference<@Nullable RecordSubscription> subscription =
            new AtomicReference<>();

    /// @param consumer one that commits by itself, and that nobody else uses from now on
    public RecordPublisher(Consumer consumer) {
        this.consumer = consumer;
    }

    /// Begins to read.
    ///
    /// @param subscriber the only one: others are refused by `onError`. It is told `onError` with
    ///   what [Consumer#poll] throws, too, which ends the reading
    @Override
    public void subscribe(Flow.Subscriber<? super ConsumerRecord> subscriber) {
        var created = new RecordSubscription(consumer, subscriber);
        boolean isFirst = subscription.compareAndSet(null, created);
        subscriber.onSubscribe(created);
        if (isFirst) {
            Thread.ofVirtual().name("weir-publisher").start(created::run);
        } else {
            subscriber.onError(new IllegalStateException("a publisher has one subscriber"));
        }
    }

    /// Ends reading, tells the subscriber `onComplete`, and waits for both. The subscriber itself
    /// must not call it: it cancels.
    @Override
    public void close() {
        var running = subscription.get();
        if (running == null) {
            consumer.close();
            return;
        }
        running.terminate(Flow.Subscriber::onComplete);
        try {
            running.ended.await();
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
        }
    }

    /// The last signal that a subscriber gets, if it gets one.
    private interface TerminalSignal {
        void sendTo(Flow.Subscriber<?> subscriber);
    }

    /// From the consumer to its subscriber. Its monitor guards what changes.
    private static final class RecordSubscription implements Flow.Subscription {
        private static final Duration UNTIL_WOKEN = Duration.ofHours(1);

        private final Consumer consumer;
        private final Flow.Subscriber<? super ConsumerRecord> subscriber;
        private final CountDownLatch ended = new CountDownLatch(1);

        /// Records that the subscriber still takes.
        private long demand;

        /// How the subscriber hears of the end; `null` before it.
        private @Nullable TerminalSignal terminalSignal;

        RecordSubscription(Consumer consumer, Flow.Subscriber<? super ConsumerRecord> subscriber) {
            this.consumer = consumer;
            this.subscriber = subscriber;
        }

        @Override
        public void request(long records) {
            if (records <= 0) {
                var misuse = new IllegalArgumentException("request(" + records + ") is not > 0");
                terminate(target -> target.onError(misuse));
                return;
            }
            synchronized (this) {
                demand = demand + records < 0 ? Long.MAX_VALUE : demand + records;
                notifyAll();
            }
        }

        @Override
        public void cancel() {
            terminate(ignored -> {});
        }

        /// The first one who ends it has the last word.
        void terminate(TerminalSignal signal) {
            synchronized (this) {
                if (terminalSignal == null) {
                    terminalSignal = signal;
                }
                notifyAll();
            }
            consumer.wakeup();
        }

        void run() {
            try (consumer) {
                while (awaitDemand()) {
                    deliver(consumer.poll(UNTIL_WOKEN));
                }
            } catch (RuntimeException | Error e) {
                terminate(target -> target.onError(e));
            }
            try {
                terminalSignal().sendTo(subscriber);
            } finally {
                ended.countDown();
            }
        }

        private void deliver(List<ConsumerRecord> records) {
            int delivered = 0;
            try {
                while (delivered < records.size() && awaitDemand()) {
                    subscriber.onNext(records.get(delivered));
                    delivered++;
                    decrementDemand();
                }
            } finally {
                if (delivered < records.size()) {
                    // What a poll returned counts as processed, and this is not.
                    var next = records.get(delivered);
                    consumer.seek(next.partition(), StartPosition.at(next.offset()));
                }
            }
        }

        /// Waits until the subscriber takes a record.
        ///
        /// @return `false`: it takes no more
        private synchronized boolean awaitDemand() {
            try {
                while (demand == 0 && terminalSignal == null) {
                    wait();
                }
            } catch (InterruptedException e) {
                throw new IllegalStateException("nobody interrupts this thread", e);
            }
            return terminalSignal == null;
        }

        private synchronized void decrementDemand() {
            demand--;
        }

        private synchronized TerminalSignal terminalSignal() {
            return Objects.requireNonNull(terminalSignal);
        }
    }
}
