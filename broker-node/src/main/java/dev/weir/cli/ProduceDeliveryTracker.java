// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.ClientException;
import dev.weir.client.Producer;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Receipt;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// What became of the records that `weir produce` sent. One thread sends; any reads.
final class ProduceDeliveryTracker {

    /// The first record that was not stored.
    ///
    /// @param number counted from 1 on, in the order of sending
    record Failure(ClientException cause, long number) {}

    private final Producer producer;
    private final Consumer<Receipt> onReceipt;
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();

    /// Of the thread that looks for what is waited for.
    private long lastAcknowledged = -1;

    /// @param onReceipt told of every record that is stored, on the producer's thread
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

    /// What the last attempt to store a record failed with, while the producer goes on trying.
    Optional<ClientException> lastFailure() {
        return producer.lastFailure();
    }

    /// Whether records wait for an answer, and none came since this was asked last. One thread.
    boolean isStalled() {
        var now = acknowledged.get();
        var isStalled = now == lastAcknowledged && now < sent.get();
        lastAcknowledged = now;
        return isStalled;
    }
}
