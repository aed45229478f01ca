// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.StampedLock;

/// One open transaction, which [Transactions#run] passes to a [TransactionBody]. It is valid only
/// until the body returns.
///
/// `send` is thread-safe. The body must wait for the threads to which it passes the transaction.
public final class Transaction {

    private final Producer producer;
    private final TransactionSession session;
    private final SendCallback failOnError = (receipt, error) -> onCompletion(error);

    /// Held shared during each call and taken exclusively, for good, at the end. A record from
    /// another thread can therefore not slip into the next transaction.
    private final StampedLock calls = new StampedLock();

    private final AtomicReference<@Nullable ClientException> failure = new AtomicReference<>();

    Transaction(Producer producer, TransactionSession session) {
        this.producer = producer;
        this.session = session;
    }

    /// Adds a record to the transaction and sends it asynchronously. If it cannot be stored, the
    /// transaction aborts. Blocks under the same conditions as [Producer#send(ProducerRecord)].
    ///
    /// @throws ClientException if the transaction has already failed, or the record was not
    ///   accepted, as for [Producer#send(ProducerRecord)]. The body can catch a permanent rejection
    ///   of this record, such as `RecordTooLarge`, and commit without it.
    /// @throws IllegalStateException if the transaction has ended
    public void send(ProducerRecord record) {
        append(record, failOnError);
    }

    /// Like [#send(ProducerRecord)], and reports the record's offset to `callback` before the
    /// transaction ends. A receipt does not mean that the transaction will commit.
    public void send(ProducerRecord record, SendCallback callback) {
        append(
                record,
                (receipt, error) -> {
                    onCompletion(error);
                    callback.onCompletion(receipt, error);
                });
    }

    /// Commits offsets of the consumer's group if the transaction commits. The transaction aborts
    /// with `FENCED_MEMBER_EPOCH` or `UNKNOWN_MEMBER` if the consumer no longer owns one of the
    /// partitions. Does not block. Must be called on the thread that polls the consumer.
    ///
    /// Poll before [Transactions#run], not in the body, which may be repeated. The consumer's
    /// position is not changed: if `run` throws, seek back to the first record of the transaction
    /// or close the consumer. [Consumer#transform] does all of this itself.
    ///
    /// @param offsets the offset of the next record to read in each partition: the last processed
    ///   offset plus one
    /// @throws ClientException if the transaction has already failed, or a partition is not
    ///   assigned to the consumer
    /// @throws IllegalStateException if the consumer commits automatically, or the transaction has
    ///   ended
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
