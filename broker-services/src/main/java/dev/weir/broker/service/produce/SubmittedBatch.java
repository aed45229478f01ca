// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.service.produce.validation.InvalidRecordErrors;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.replica.Partition;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tracks one produced batch from its submission to a [ProduceSession] until it is acknowledged or
/// fails. If the local replica turns out not to be the leader, the batch is forwarded to the
/// leader.
///
/// The submitter's [ProduceBatchListener] is always notified exactly once that the batch's buffer
/// is no longer needed. After that, the listener is notified at most once of success or failure.
/// Thread-safe.
final class SubmittedBatch implements ProduceListener {

    final String topic;
    final TopicIdPartition partition;
    final ProduceSession.Options options;
    private final ProducerOwner writer;
    private final ProduceBatchListener listener;
    private final RequestMeters meters;
    private final @Nullable ProduceForwarder forwarder;
    private final AtomicBoolean isReleased = new AtomicBoolean();
    private final AtomicBoolean isCompleted = new AtomicBoolean();

    /// The bytes while the local replica has them but has not appended them. Cleared afterwards,
    /// because they are no longer charged to the memory budget.
    private @Nullable ByteBuffer unappended;

    /// Releases the memory of a converted copy of the submitted bytes, if there is one.
    private volatile @Nullable Runnable releaseCopy;

    /// @param topic the topic name, for error messages
    /// @param forwarder null if the batch must not be forwarded
    SubmittedBatch(
            String topic,
            TopicIdPartition partition,
            ProduceSession.Options options,
            ProducerOwner writer,
            ProduceBatchListener listener,
            RequestMeters meters,
            @Nullable ProduceForwarder forwarder) {
        this.topic = topic;
        this.partition = partition;
        this.options = options;
        this.writer = writer;
        this.listener = listener;
        this.meters = meters;
        this.forwarder = forwarder;
    }

    /// Makes the batch release `sizeBytes` of `memory` together with the submitted bytes.
    void holdCopy(MemoryBudget memory, int sizeBytes) {
        releaseCopy = () -> memory.release(sizeBytes);
    }

    /// Submits the batch to the local replica.
    void append(Partition replica, ByteBuffer bytes, OptionalInt epoch) {
        unappended = bytes;
        try {
            replica.produce(params(bytes, epoch), this);
        } catch (RuntimeException | Error e) {
            onBatchReleased();
            throw e;
        }
    }

    ProduceParams params(ByteBuffer bytes, OptionalInt epoch) {
        return new ProduceParams(
                bytes,
                options.acks(),
                epoch,
                options.deadlineMs(),
                options.keepsOffsets(),
                options.transactionalId(),
                writer,
                options.allowsAnyFirstSequence(),
                options.condition());
    }

    @Override
    public void onBatchReleased() {
        if (unappended != null) {
            unappended = null;
            release();
            if (forwarder != null) {
                forwarder.onLocalEnded(partition);
            }
        }
    }

    @Override
    public void onOutcome(ProduceOutcome outcome) {
        var bytes = unappended;
        switch (outcome) {
            case ProduceOutcome.Accepted(var receipt) -> {
                meters.produced(receipt.recordCount());
                store(receipt);
            }
            case ProduceOutcome.Rejected(_, boolean isUnknown)
                    when !isUnknown && bytes != null && forwarder != null -> {
                unappended = null;
                forwarder.forward(this, bytes, true);
                forwarder.onLocalReturned(partition);
            }
            case ProduceOutcome.MissingKeys(_, var indexes) -> {
                listener.onRecordsRejected(
                        indexes, "Compacted topic cannot accept message without key");
                reject(errors().of(outcome));
            }
            case ProduceOutcome.InvalidTimestamp(_, _, var indexes) -> {
                listener.onRecordsRejected(indexes, "Timestamp of message is out of range");
                reject(errors().of(outcome));
            }
            default -> reject(errors().of(outcome));
        }
    }

    /// Completes a forwarded batch that a leader has stored.
    void onForwarded(ProduceReceipt receipt) {
        meters.produceForwarded(receipt.recordCount());
        store(receipt);
    }

    private void store(ProduceReceipt receipt) {
        if (complete()) {
            listener.onStored(receipt);
        }
    }

    /// Rejects a batch that has an invalid record, or that could not be validated.
    void onValidationFailed(ApiError error) {
        var index = InvalidRecordErrors.index(error);
        if (index.isPresent()) {
            listener.onRecordsRejected(
                    List.of(index.getAsInt()), InvalidRecordErrors.reason(error));
        }
        reject(error);
    }

    void reject(ApiError error) {
        if (complete()) {
            listener.onRejected(error);
        }
    }

    /// Ends a forwarded batch without an outcome, because the session was closed.
    void discard() {
        if (complete()) {
            listener.onDiscarded();
        }
    }

    private boolean complete() {
        release();
        return isCompleted.compareAndSet(false, true);
    }

    private void release() {
        if (isReleased.compareAndSet(false, true)) {
            var copy = releaseCopy;
            if (copy != null) {
                copy.run();
            }
            listener.onBytesReleased();
        }
    }

    PartitionErrors errors() {
        return new PartitionErrors(topic, partition.partition(), options.leaderEpoch());
    }
}
