// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.produce.validation.InvalidRecordErrors;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.record.Compression;
import dev.weir.record.Murmur2;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/// Acts as a transactional producer inside the broker: encodes the records of one client
/// transaction into batches, and appends them to their partitions.
///
/// Each partition has one batch in flight, so a retry cannot reorder records. Records that arrive
/// meanwhile are combined into the next batch, even if they came in separate write requests. After
/// the first failure nothing more is sent.
///
/// Thread-safe: a [SerialExecutor] runs the work one task at a time, on the thread pool that
/// encodes batches.
final class TransactionWriter {

    /// The uncompressed size up to which records are combined, unless the topic's limit is lower.
    private static final int TARGET_BATCH_BYTES = 512 * 1024;

    private final TransactionBackend backend;
    private final String transactionalId;
    private final ProducerIdentity producer;
    private final LongConsumer release;
    private final SerialExecutor executor;
    private final CompletableFuture<Void> stored = new CompletableFuture<>();

    private final Map<TopicIdPartition, PartitionQueue> partitions = new HashMap<>();
    private final Map<UUID, Integer> keylessPartitions = new HashMap<>();

    /// The partitions that have got records since the last [#sendAdded].
    private final Set<PartitionQueue> added = new LinkedHashSet<>();

    private int unacknowledgedBatches;
    private boolean isFinishing;

    /// @param release receives the [OutputRecord#memoryBytes] of records that are no longer held
    TransactionWriter(
            TransactionBackend backend,
            String transactionalId,
            ProducerIdentity producer,
            LongConsumer release) {
        this.backend = backend;
        this.transactionalId = transactionalId;
        this.producer = producer;
        this.release = release;
        this.executor = new SerialExecutor(backend.encoders());
    }

    private static final class Batch {
        final RecordBatchBuilder builder;
        final Compression compression;

        /// The index of each record in its write request, for errors.
        final IntStream.Builder requestIndexes = IntStream.builder();

        long memoryBytes;
        boolean isFull;

        Batch(Compression compression, int limitBytes, int initialBytes) {
            this.builder = new RecordBatchBuilder(compression, limitBytes, new byte[initialBytes]);
            this.compression = compression;
        }

        boolean tryAdd(OutputRecord record) {
            boolean fits =
                    !isFull
                            && builder.tryAppend(
                                    record.timestampMs(),
                                    record.key(),
                                    record.value(),
                                    record.headers());
            memoryBytes += fits ? record.memoryBytes() : 0;
            return fits;
        }
    }

    private static final class PartitionQueue {
        final ResolvedTopic topic;
        final int partition;
        final ArrayDeque<Batch> waiting = new ArrayDeque<>(2);
        boolean isSending;
        int nextSequence;

        PartitionQueue(ResolvedTopic topic, int partition) {
            this.topic = topic;
            this.partition = partition;
        }
    }

    /// Writes records after those of earlier calls, and takes over their memory.
    void add(SessionRequest.Write write) {
        executor.run(() -> encode(write));
    }

    /// Ends the transaction's writes.
    ///
    /// @return completes when all records are acknowledged, or fails with the first error
    CompletableFuture<Void> finish() {
        executor.run(
                () -> {
                    isFinishing = true;
                    completeIfStored();
                });
        return stored;
    }

    /// Drops the records that have not been sent, and stops retrying the others.
    void cancel() {
        if (!stored.isDone()) {
            executor.run(
                    () ->
                            fail(
                                    new ApiException(
                                            ApiError.of(
                                                    ErrorReason.TRANSACTION_ABORTED,
                                                    "the transaction was aborted"))));
        }
    }

    private void encode(SessionRequest.Write write) {
        long unusedBytes = write.memoryBytes();
        try {
            if (stored.isDone()) {
                return;
            }
            var topic = backend.topic(write.topic());
            int maxBatchBytes = backend.maxBatchBytes(topic);
            if (added.isEmpty()) {
                // Sending after the writes that are already queued combines them.
                executor.run(this::sendAdded);
            }
            int index = 0;
            for (var record : write.records()) {
                var id = topic.partition(partitionOf(record, write, topic));
                var queue =
                        partitions.computeIfAbsent(
                                id, _ -> new PartitionQueue(topic, id.partition()));
                enqueue(queue, record, write.compression(), maxBatchBytes);
                queue.waiting.getLast().requestIndexes.add(index++);
                unusedBytes -= record.memoryBytes();
                added.add(queue);
            }
        } catch (RuntimeException | Error e) {
            fail(e);
        } finally {
            release.accept(unusedBytes);
        }
    }

    private int partitionOf(OutputRecord record, SessionRequest.Write write, ResolvedTopic topic) {
        if (write.partition().isPresent()) {
            return write.partition().getAsInt();
        }
        var key = record.key();
        if (key == null) {
            return keylessPartitions.computeIfAbsent(
                    topic.topicId(), _ -> backend.keylessPartition(topic));
        }
        var bytes = new byte[key.remaining()];
        key.duplicate().get(bytes);
        return Murmur2.partition(bytes, topic.partitionCount());
    }

    private void enqueue(
            PartitionQueue queue, OutputRecord record, Compression compression, int maxBatchBytes) {
        var last = queue.waiting.peekLast();
        if (last != null && last.compression == compression && last.tryAdd(record)) {
            return;
        }
        int initialBytes = Math.toIntExact(RecordBatchFormat.HEADER_BYTES + record.sizeBytes());
        int limitBytes =
                Math.clamp(maxBatchBytes, RecordBatchFormat.HEADER_BYTES, TARGET_BATCH_BYTES);
        var batch = new Batch(compression, limitBytes, Math.min(initialBytes, limitBytes));
        if (!batch.tryAdd(record)) {
            batch = batchOfLargeRecord(record, compression);
        }
        queue.waiting.add(batch);
        unacknowledgedBatches++;
    }

    /// Returns a batch that takes no further record. The partition checks its size after
    /// compression.
    private static Batch batchOfLargeRecord(OutputRecord record, Compression compression) {
        var batch = new Batch(compression, Integer.MAX_VALUE, 0);
        var _ = batch.tryAdd(record);
        batch.isFull = true;
        return batch;
    }

    private void sendAdded() {
        added.forEach(this::send);
        added.clear();
    }

    private void send(PartitionQueue queue) {
        if (queue.isSending || queue.waiting.isEmpty()) {
            return;
        }
        int recordCount = queue.waiting.getFirst().builder.recordCount();
        ByteBuffer bytes;
        try {
            bytes =
                    queue.waiting
                            .getFirst()
                            .builder
                            .producer(producer.producerId(), producer.epoch(), queue.nextSequence)
                            .transactional()
                            .build();
        } catch (RuntimeException | Error e) {
            fail(e);
            return;
        }
        var indexes = queue.waiting.getFirst().requestIndexes;
        long memoryBytes = queue.waiting.removeFirst().memoryBytes;
        queue.isSending = true;
        queue.nextSequence = (queue.nextSequence + recordCount) & Integer.MAX_VALUE;
        var _ =
                RetryingCall.start(
                                backend.clock(),
                                backend.scheduler(),
                                stored::isDone,
                                deadlineMs ->
                                        backend.append(
                                                transactionalId,
                                                queue.topic,
                                                queue.partition,
                                                copy(bytes),
                                                deadlineMs))
                        .whenComplete(
                                (_, failure) ->
                                        executor.run(
                                                () ->
                                                        onResult(
                                                                queue,
                                                                memoryBytes,
                                                                indexes,
                                                                failure)));
    }

    /// A leader modifies the batch, and may still be replicating it after a failed attempt.
    private static ByteBuffer copy(ByteBuffer batch) {
        return ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
    }

    private void onResult(
            PartitionQueue queue,
            long memoryBytes,
            IntStream.Builder requestIndexes,
            @Nullable Throwable failure) {
        release.accept(memoryBytes);
        if (failure != null) {
            var error = Failures.toError("the transaction", failure);
            var indexes = requestIndexes.build().toArray();
            fail(new ApiException(InvalidRecordErrors.mapIndex(error, index -> indexes[index])));
            return;
        }
        queue.isSending = false;
        unacknowledgedBatches--;
        send(queue);
        completeIfStored();
    }

    private void completeIfStored() {
        if (isFinishing && unacknowledgedBatches == 0) {
            stored.complete(null);
        }
    }

    private void fail(Throwable failure) {
        for (var queue : partitions.values()) {
            queue.waiting.forEach(batch -> release.accept(batch.memoryBytes));
            queue.waiting.clear();
        }
        stored.completeExceptionally(failure);
    }
}
