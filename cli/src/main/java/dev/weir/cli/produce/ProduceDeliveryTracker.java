// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import dev.weir.client.ClientException;
import dev.weir.client.Producer;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Receipt;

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
    /// @param number the record's position in send order, starting at 1
    record Failure(ClientException cause, long number) {}

    private final Producer producer;
    private final Consumer<Receipt> onReceipt;
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();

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
        producer.send(
                record,
                (receipt, error) -> {
                    if (error != null) {
                        failure.compareAndSet(null, new Failure(error, number));
                    } else if (receipt != null) {
                        acknowledged.incrementAndGet();
                        onReceipt.accept(receipt);
                    }
                });
        sent.set(number);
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
