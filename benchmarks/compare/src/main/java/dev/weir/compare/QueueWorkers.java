// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.clients.QueueClient;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.LongStream;

/// A group of running workers in the work queue benchmark. Counts the records that they accept, and
/// checks that none is accepted twice. The workers' events can arrive on any thread.
final class QueueWorkers implements AutoCloseable {
    private final List<Runnable> stopActions;
    private final Map<Integer, PartitionProgress> partitions = new HashMap<>();
    private final BitSet activeWorkers = new BitSet();
    private long unconfirmed;
    private @Nullable Throwable failure;

    private static final class PartitionProgress {
        final BitSet offsets = new BitSet();
        long accepted;
    }

    /// Starts `count` workers, without waiting for their first records.
    QueueWorkers(QueueClient client, String group, int count, int prefetch) {
        var starts = new ArrayList<CompletableFuture<Runnable>>();
        // If they started in turn, the first workers would use up much of the backlog.
        try (var executor = Executors.newCachedThreadPool()) {
            for (int worker = 0; worker < count; worker++) {
                var listener = new WorkerListener(worker);
                starts.add(
                        CompletableFuture.supplyAsync(
                                () -> client.startWorker(group, prefetch, listener), executor));
            }
        }
        stopActions = starts.stream().map(CompletableFuture::join).toList();
    }

    /// Returns whether every worker has accepted a record.
    synchronized boolean areAllActive() {
        return activeWorkers.cardinality() == stopActions.size();
    }

    /// Returns the number of accepted records.
    ///
    /// @throws ComparisonException if a worker has failed, or a record was accepted twice
    synchronized long accepted() {
        return acceptedByPartition().sum();
    }

    /// Like [#accepted], for the partition that has the most.
    synchronized long maxAcceptedOfPartition() {
        return acceptedByPartition().max().orElse(0);
    }

    /// Returns the number of records whose acknowledgement has failed.
    synchronized long unconfirmed() {
        return unconfirmed;
    }

    private LongStream acceptedByPartition() {
        if (failure != null) {
            throw new ComparisonException("a worker has failed: " + failure, failure);
        }
        return partitions.values().stream().mapToLong(progress -> progress.accepted);
    }

    /// Stops all workers at once, and waits for them.
    @Override
    public void close() {
        try (var executor = Executors.newCachedThreadPool()) {
            stopActions.forEach(executor::execute);
        }
    }

    private final class WorkerListener implements QueueClient.Listener {
        private final int worker;

        WorkerListener(int worker) {
            this.worker = worker;
        }

        @Override
        public void onAccepted(int partition, long offset) {
            synchronized (QueueWorkers.this) {
                var progress = partitions.computeIfAbsent(partition, _ -> new PartitionProgress());
                if (progress.offsets.get(Math.toIntExact(offset))) {
                    failure =
                            new IllegalStateException(
                                    "offset %d of partition %d was accepted twice"
                                            .formatted(offset, partition));
                }
                progress.offsets.set(Math.toIntExact(offset));
                progress.accepted++;
                activeWorkers.set(worker);
            }
        }

        @Override
        public void onUnconfirmed() {
            synchronized (QueueWorkers.this) {
                unconfirmed++;
            }
        }

        @Override
        public void onFailure(Throwable error) {
            synchronized (QueueWorkers.this) {
                failure = error;
            }
        }
    }
}
