// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.transaction;

import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.ProducerRecord;
import dev.weir.client.SendCallback;
import dev.weir.client.TopicPartition;
import dev.weir.client.Transaction;
import dev.weir.client.internal.producer.DefaultProducer;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.StampedLock;

/// Implements [Transaction]. It passes records to the transactional producer, and offsets to the
/// session with the transaction coordinator. It remembers the first error, because a transaction
/// with an error must not commit.
final class DefaultTransaction implements Transaction {

    private final DefaultProducer producer;
    private final TransactionSession session;
    private final SendCallback failOnError = (receipt, error) -> onCompletion(error);

    /// Held shared during each call and taken exclusively, for good, at the end. A record from
    /// another thread can therefore not slip into the next transaction.
    private final StampedLock calls = new StampedLock();

    private final AtomicReference<@Nullable ClientException> failure = new AtomicReference<>();

    DefaultTransaction(DefaultProducer producer, TransactionSession session) {
        this.producer = producer;
        this.session = session;
    }

    @Override
    public void send(ProducerRecord record) {
        append(record, failOnError);
    }

    @Override
    public void send(ProducerRecord record, SendCallback callback) {
        append(
                record,
                (receipt, error) -> {
                    onCompletion(error);
                    callback.onCompletion(receipt, error);
                });
    }

    @Override
    public void commitOffsets(Consumer consumer, Map<TopicPartition, Long> offsets) {
        long stamp = enter();
        try {
            if (!offsets.isEmpty()) {
                session.sendOffsets(consumer.transactionOffsets(offsets));
            }
        } catch (ClientException e) {
            // The records must not commit without their offsets, even if the body catches this.
            fail(e);
            throw e;
        } finally {
            calls.unlockRead(stamp);
        }
    }

    /// Returns the first error, which prevents the commit, or `null` if there is none.
    @Nullable ClientException failure() {
        return failure.get();
    }

    /// Prevents the commit, and fails the records that are not acknowledged yet.
    void fail(ClientException cause) {
        if (failure.compareAndSet(null, cause)) {
            producer.failTransaction(cause);
        }
    }

    /// Waits for calls in progress and rejects later ones. Must be called once.
    void end() {
        var unused = calls.writeLock();
    }

    private void append(ProducerRecord record, SendCallback callback) {
        long stamp = enter();
        try {
            producer.send(record, callback);
        } catch (ClientException e) {
            if (TransactionOutcome.Aborted.of(e).isTransient()) {
                fail(e);
            }
            throw e;
        } finally {
            calls.unlockRead(stamp);
        }
    }

    private long enter() {
        var cause = failure.get();
        if (cause != null && !calls.isWriteLocked()) {
            throw cause;
        }
        long stamp = calls.tryReadLock();
        if (stamp == 0) {
            throw new IllegalStateException(
                    "the transaction has ended; use it only until the body of run() returns");
        }
        return stamp;
    }

    private void onCompletion(@Nullable ClientException error) {
        if (error != null) {
            fail(error);
        }
    }
}
