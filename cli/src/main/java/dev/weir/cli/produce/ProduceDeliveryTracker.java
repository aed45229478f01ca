// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import dev.weir.client.ClientException;
import dev.weir.client.Producer;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Receipt;
import dev.weir.client.SendCallback;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// Sends the records of `weir produce` and tracks how many were acknowledged and which failed
/// first.
///
/// Only one thread may send. Any thread may read the results.
final class ProduceDeliveryTracker {

    /// The first record that failed.
    ///
    /// @param number the record's position in send order, starting at 1. If a node has rejected a
    ///   batch for one invalid record, it is the position of that record.
    record Failure(ClientException cause, long number) {}

    private final Producer producer;
    private final Consumer<Receipt> onReceipt;
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();

    /// The failed records that may have been stored.
    private final AtomicLong uncertain = new AtomicLong();

    /// The index in the first failed batch of the next record that reports its failure.
    private final AtomicLong batchIndex = new AtomicLong();

    /// The count at the previous call of [#isStalled]. Accessed only by the thread that calls it.
    private long lastAcknowledged = -1;

    /// Creates a tracker.
    ///
    /// @param onReceipt called on the producer's thread for every stored record
    ProduceDeliveryTracker(Producer producer, Consumer<Receipt> onReceipt) {
        this.producer = producer;
        this.onReceipt = onReceipt;
    }

    void send(ProducerRecord record) {
        var number = sent.get() + 1;
        producer.send(record, new Completion(number));
        sent.set(number);
    }

    /// Not a lambda, because creating one for each record took 4% of the command's CPU time.
    private final class Completion implements SendCallback {
        private final long number;

        Completion(long number) {
            this.number = number;
        }

        @Override
        public void onCompletion(@Nullable Receipt receipt, @Nullable ClientException error) {
            if (error != null) {
                onFailure(error, number);
            } else if (receipt != null) {
                acknowledged.incrementAndGet();
                onReceipt.accept(receipt);
            }
        }
    }

    /// The records of a batch fail in order, and with the same exception.
    @SuppressWarnings("ReferenceEquality")
    private void onFailure(ClientException error, long number) {
        if (mayBeStored(error)) {
            uncertain.incrementAndGet();
        }
        var failed = new Failure(error, number);
        var first = failure.compareAndExchange(null, failed);
        if ((first == null || first.cause() == error)
                && error instanceof ClientException.Rejected rejected) {
            var index = String.valueOf(batchIndex.getAndIncrement());
            if (index.equals(rejected.metadata().get("record_index"))) {
                failure.set(failed);
            }
        }
    }

    /// Returns whether a record that has failed with this error may have been stored nevertheless.
    static boolean mayBeStored(ClientException error) {
        return switch (error) {
            case ClientException.Rejected _ -> false;
            case ClientException.DeliveryTimeout timeout -> timeout.isOutcomeUnknown();
            default -> true;
        };
    }

    /// Returns the number of failed records that may have been stored.
    long uncertain() {
        return uncertain.get();
    }

    long sent() {
        return sent.get();
    }

    long acknowledged() {
        return acknowledged.get();
    }

    @Nullable Failure failure() {
        return failure.get();
    }

    /// Returns the error of the last failed attempt while the producer is still retrying.
    Optional<ClientException> lastFailure() {
        return producer.lastFailure();
    }

    /// Returns whether records are outstanding and none was acknowledged since the previous call.
    /// Must always be called from the same thread.
    boolean isStalled() {
        var now = acknowledged.get();
        var isStalled = now == lastAcknowledged && now < sent.get();
        lastAcknowledged = now;
        return isStalled;
    }
}
