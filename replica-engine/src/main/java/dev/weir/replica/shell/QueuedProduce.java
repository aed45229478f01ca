// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.producer.ProducerOwner;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.TimestampType;
import dev.weir.replica.KeyHashMemory;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.produce.KeyHashes;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.produce.ProduceTicket;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/// An in-flight produce request. Holds the batch until it is appended, and the listener until the
/// request completes.
///
/// Not thread-safe: confined to the partition's mailbox once queued.
final class QueuedProduce implements ProduceTicket {

    private static final Logger LOG = LoggerFactory.getLogger(QueuedProduce.class);

    // Cleared on release, because the request may wait long for its response and the buffer no
    // longer counts against the memory budget.
    private @Nullable ByteBuffer batch;
    private final ProducerOwner writer;
    private final ProduceListener listener;
    private @Nullable Runnable releaseKeyHashes;
    private boolean released;
    private boolean completed;

    QueuedProduce(ProduceParams command, ProduceListener listener) {
        this(command.batch(), command.writer(), listener);
    }

    private QueuedProduce(ByteBuffer batch, ProducerOwner writer, ProduceListener listener) {
        this.batch = batch;
        this.writer = writer;
        this.listener = listener;
    }

    /// Creates the append of a transaction marker, which has no client to respond to.
    static QueuedProduce ofMarker(ReplicaEffect.AppendMarker marker, long wallMs) {
        var producer = marker.producer();
        var batch =
                EndMarker.encode(
                        producer.producerId(), producer.epoch(), marker.isCommitted(), wallMs);
        return new QueuedProduce(batch, ProducerOwner.UNKNOWN, _ -> {});
    }

    @Override
    public ProducerOwner writer() {
        return writer;
    }

    ByteBuffer batch() {
        var bytes = batch;
        if (bytes == null) {
            throw new IllegalStateException(
                    "the batch of this produce request has already been released");
        }
        return bytes;
    }

    /// Makes the batch a LogAppendTime batch in place. Does nothing for
    /// [ProduceReceipt#NO_TIMESTAMP].
    void stampLogAppendTime(long timeMs) {
        if (timeMs != ProduceReceipt.NO_TIMESTAMP) {
            var bytes = batch();
            RecordBatch.at(bytes, bytes.position())
                    .stampMaxTimestamp(TimestampType.LOG_APPEND_TIME, timeMs);
        }
    }

    /// Charges the batch's key hashes to its writer until [#release], if they fit into its share.
    boolean tryCharge(KeyHashMemory memory, KeyHashes keys) {
        int count = keys.count();
        if (!memory.tryAcquireQueued(writer.owner(), count)) {
            return false;
        }
        releaseKeyHashes = () -> memory.releaseQueued(writer.owner(), count);
        return true;
    }

    boolean isCompleted() {
        return completed;
    }

    /// Releases the batch's buffer and key hashes. Idempotent.
    void release() {
        if (released) {
            return;
        }
        released = true;
        batch = null;
        if (releaseKeyHashes != null) {
            releaseKeyHashes.run();
        }
        try {
            listener.onBatchReleased();
        } catch (RuntimeException e) {
            LOG.error("A produce listener threw an exception", e);
        }
    }

    /// Passes the outcome to the listener, and then releases the buffer if it is still held. Must
    /// be called only once.
    void complete(ProduceOutcome outcome) {
        markCompleted();
        notifyListener(outcome);
        release();
    }

    /// Like [#complete], for an outcome that may arrive later and on another thread. The buffer is
    /// released without waiting for it.
    void completeWith(CompletableFuture<ProduceOutcome> outcome) {
        if (outcome.isDone()) {
            complete(outcome.resultNow());
            return;
        }
        markCompleted();
        release();
        var _ = outcome.thenAccept(this::notifyListener);
    }

    private void markCompleted() {
        if (completed) {
            throw new IllegalStateException("a produce request was completed twice");
        }
        completed = true;
    }

    private void notifyListener(ProduceOutcome outcome) {
        try {
            listener.onOutcome(outcome);
        } catch (RuntimeException e) {
            LOG.error("A produce listener threw an exception", e);
        }
    }
}
