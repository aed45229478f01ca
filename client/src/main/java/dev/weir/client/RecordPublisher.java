// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicReference;

/// Adapts a [Consumer] to a reactive-streams [Flow.Publisher] with backpressure.
///
/// It supports one subscriber, which receives records on one virtual thread, in offset order within
/// each partition. A record counts as processed when `onNext` returns. The publisher owns the
/// consumer and closes it when the subscription ends, which commits the offsets.
///
/// While the subscriber has no outstanding demand, the consumer does not poll. It keeps its
/// partitions, and is removed from the group only if it delays a partition's revocation for longer
/// than `rebalanceTimeout`.
public final class RecordPublisher implements Flow.Publisher<ConsumerRecord>, AutoCloseable {

    private final Consumer consumer;
    private final AtomicReference<@Nullable RecordSubscription> subscription =
            new AtomicReference<>();

    /// Creates a publisher that takes ownership of a consumer.
    ///
    /// @param consumer a consumer with auto-commit enabled; the caller must not use it afterwards
    public RecordPublisher(Consumer consumer) {
        this.consumer = consumer;
    }

    /// Subscribes and starts consuming. An exception from [Consumer#poll] is passed to `onError`
    /// and ends the subscription.
    ///
    /// @param subscriber the only subscriber; any later one receives an [IllegalStateException]
    ///   through `onError`
    @Override
    public void subscribe(Flow.Subscriber<? super ConsumerRecord> subscriber) {
        var created = new RecordSubscription(consumer, subscriber);
        boolean isFirst = subscription.compareAndSet(null, created);
        subscriber.onSubscribe(created);
        if (isFirst) {
            Thread.ofVirtual().name("weir-publisher").start(created::run);
        } else {
            subscriber.onError(
                    new IllegalStateException("a RecordPublisher supports only one subscriber"));
        }
    }

    /// Stops consuming, closes the consumer and signals `onComplete`, and blocks until that is
    /// done. The subscriber must not call this method; it should cancel its subscription instead.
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

    /// The final signal to a subscriber: `onComplete`, `onError`, or nothing after a cancellation.
    private interface TerminalSignal {
        void sendTo(Flow.Subscriber<?> subscriber);
    }

    /// Polls the consumer and delivers its records on demand.
    private static final class RecordSubscription implements Flow.Subscription {
        private static final Duration UNTIL_WOKEN = Duration.ofHours(1);

        private final Consumer consumer;
        private final Flow.Subscriber<? super ConsumerRecord> subscriber;
        private final CountDownLatch ended = new CountDownLatch(1);

        /// The number of records that were requested and not yet delivered.
        @GuardedBy("this")
        private long demand;

        /// The signal to send at the end, or `null` while the subscription is active.
        @GuardedBy("this")
        private @Nullable TerminalSignal terminalSignal;

        RecordSubscription(Consumer consumer, Flow.Subscriber<? super ConsumerRecord> subscriber) {
            this.consumer = consumer;
            this.subscriber = subscriber;
        }

        @Override
        public void request(long records) {
            if (records <= 0) {
                var misuse =
                        new IllegalArgumentException(
                                "the number of requested records must be positive, but is "
                                        + records);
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

        /// Ends the subscription. Only the signal of the first call is sent.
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
                    // Polled records count as processed, so rewind to the first one that was not
                    // delivered.
                    var next = records.get(delivered);
                    consumer.seek(next.partition(), StartPosition.at(next.offset()));
                }
            }
        }

        /// Blocks until the subscriber has demand.
        ///
        /// @return `false` if the subscription has ended
        private synchronized boolean awaitDemand() {
            try {
                while (demand == 0 && terminalSignal == null) {
                    wait();
                }
            } catch (InterruptedException e) {
                throw new IllegalStateException(
                        "the publisher thread was interrupted unexpectedly", e);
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
