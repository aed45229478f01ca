// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.consumer;

import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.ErrorReasons;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.Transactions;
import dev.weir.client.internal.core.RetryBackoff;
import dev.weir.client.internal.reader.DefaultReader;
import dev.weir.client.internal.transaction.DefaultTransactions;
import dev.weir.client.internal.transaction.TransactionOutcome;
import dev.weir.client.internal.transaction.TransactionSession;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/// Implements [Consumer#transform], a transactional consume-transform-produce loop. Each iteration
/// fetches the available batches and passes them to the application's transform function. It then
/// writes the output and commits the input's offsets in one transaction.
///
/// The function runs before the transaction begins. A slow function therefore cannot cause a
/// transaction timeout or hold up `read_committed` consumers.
///
/// Between iterations, no transaction is open, so a rebalance need not wait for one.
/// [#processedOffset] then returns the offset at which another member of the group would resume.
///
/// Runs on the consumer's polling thread.
final class TransformPipeline implements ProcessingProgress, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TransformPipeline.class);

    private final DefaultConsumer consumer;
    private final TransformQueue queue;
    private final Supplier<DefaultTransactions> newTransactions;
    private final RetryBackoff backoff =
            RetryBackoff.forStreams(ThreadLocalRandom.current().nextLong());

    /// The offsets that this pipeline has committed for the assigned partitions.
    private final Map<TopicPartition, Long> committed = new HashMap<>();

    private @Nullable DefaultTransactions transactions;

    /// An error of the reader, which is thrown once the batches before it are committed.
    private @Nullable ClientException fetchFailure;

    /// @param newTransactions creates a [Transactions] with a new transactional id
    TransformPipeline(
            DefaultConsumer consumer,
            TransformQueue queue,
            Supplier<DefaultTransactions> newTransactions) {
        this.consumer = consumer;
        this.queue = queue;
        this.newTransactions = newTransactions;
    }

    /// Runs one step.
    ///
    /// @param deadlineNs how long to wait for the first batch, as a `System.nanoTime()` value
    void runOnce(DefaultReader reader, long deadlineNs) {
        fetch(reader, deadlineNs);
        var results = queue.isEmpty() ? List.<TransformQueue.Result>of() : queue.runRound();
        boolean isCommitted = false;
        try {
            isCommitted = !Thread.currentThread().isInterrupted() && commit(results);
        } finally {
            if (!isCommitted) {
                results.forEach(result -> rewind(result.partition(), result.fromOffset()));
            }
        }
        for (var result : results) {
            switch (result.failure()) {
                case null -> {}
                case RuntimeException e -> throw e;
                case Error e -> throw e;
                case Throwable e -> throw new IllegalStateException("the transformer failed", e);
            }
        }
    }

    @Override
    public OptionalLong processedOffset(TopicPartition partition) {
        return ProcessingProgress.lowest(
                queue.firstOffset(partition), consumer.position(partition));
    }

    @Override
    public void remove(TopicPartition partition) {
        queue.remove(partition);
        committed.remove(partition);
    }

    /// Rewinds the consumer to the first uncommitted record of each partition.
    @Override
    public void close() {
        closeTransactions();
        for (var partition : consumer.assignment()) {
            queue.firstOffset(partition).ifPresent(offset -> rewind(partition, offset));
        }
    }

    /// Queues the available batches, and waits for one if the queue is empty.
    private void fetch(DefaultReader reader, long deadlineNs) {
        try {
            while (fetchFailure == null && !queue.isFull()) {
                var batch = reader.nextBatch(queue.isEmpty() ? deadlineNs : System.nanoTime());
                if (batch.isEmpty()) {
                    break;
                }
                queue.add(consumer.takeBatch(batch.get()));
            }
        } catch (ClientException e) {
            fetchFailure = e;
        }
        if (fetchFailure != null && queue.isEmpty()) {
            throw fetchFailure;
        }
    }

    /// Commits the results, and every offset that has changed. An offset also changes without any
    /// result when the position passes a marker or aborted records.
    ///
    /// @return `false` if the input must be transformed again
    private boolean commit(List<TransformQueue.Result> results) {
        var offsets = new HashMap<TopicPartition, Long>();
        for (var partition : consumer.assignment()) {
            processedOffset(partition).ifPresent(offset -> offsets.put(partition, offset));
        }
        offsets.entrySet().removeIf(each -> each.getValue().equals(committed.get(each.getKey())));
        // Records that were read again after a seek still need their partition's owner checked.
        for (var result : results) {
            if (!result.outputs().isEmpty()) {
                offsets.put(result.partition(), processedOffset(result.partition()).orElseThrow());
            }
        }
        if (offsets.isEmpty()) {
            return true;
        }
        if (transactions == null) {
            transactions = newTransactions.get();
        }
        var outcome =
                transactions.attempt(
                        transaction -> {
                            // First, so that the group aborts the transaction if this member dies.
                            transaction.commitOffsets(consumer, offsets);
                            results.forEach(result -> result.outputs().forEach(transaction::send));
                        });
        switch (outcome) {
            case TransactionOutcome.Committed() -> {
                committed.putAll(offsets);
                backoff.reset();
                return true;
            }
            case TransactionOutcome.Aborted aborted -> onAborted(aborted);
            case TransactionOutcome.Unknown(ClientException cause) -> {
                LOG.warn(
                        "Rejoining the group, because the outcome of a transaction is unknown: {}",
                        cause.getMessage());
                consumer.rejoin(cause);
            }
        }
        return false;
    }

    private void onAborted(TransactionOutcome.Aborted aborted) {
        var cause = aborted.cause();
        if (!aborted.isTransient() && cause.reason().equals(ErrorReasons.PRODUCER_FENCED)) {
            // Nobody else has this id, so a node has delivered an abandoned start late.
            closeTransactions();
        } else if (!aborted.isTransient() && !GroupMemberMessages.isNotOwner(cause)) {
            throw cause;
        }
        LOG.warn("Transforming records again after an aborted transaction: {}", cause.getMessage());
        var unused = TransactionSession.backOff(backoff, cause, System.nanoTime() + Long.MAX_VALUE);
    }

    private void rewind(TopicPartition partition, long offset) {
        queue.remove(partition);
        long position = consumer.position(partition).orElse(offset);
        consumer.seek(partition, StartPosition.at(Math.min(offset, position)));
    }

    private void closeTransactions() {
        if (transactions != null) {
            transactions.close();
            transactions = null;
        }
    }
}
