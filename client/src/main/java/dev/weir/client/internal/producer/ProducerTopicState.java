// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.api.v1.TopicRef;
import dev.weir.client.Partitioner;
import dev.weir.client.ProducerRecord;
import dev.weir.client.SendCallback;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.core.PartitionAccumulator;
import dev.weir.client.internal.core.StickyPartitioner;
import dev.weir.client.internal.rpc.ProtoConverter;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;

/// A producer's state for one topic: the known partition count, a batch accumulator per partition,
/// and the selection of a partition for each record. Thread-safe.
final class ProducerTopicState {

    /// The state of one partition.
    static final class Partition {
        final TopicPartition id;
        final TopicRef topicRef;

        /// Requires `lock`, except to remove full batches.
        final PartitionAccumulator<SendCallback> accumulator;

        /// Not a monitor, because application threads and the sender loop contend here, and a
        /// monitor stays slow once it has been contended.
        final ReentrantLock lock = new ReentrantLock();

        /// Whether the partition is registered with the sender loop.
        @GuardedBy("lock")
        boolean isActive;

        /// Whether the sender loop would take a full batch now. If not, a produce response wakes
        /// the loop first.
        @GuardedBy("lock")
        boolean isAwaited;

        /// Whether the sender loop skipped the partition because the lock was held. The lock holder
        /// must then wake the loop.
        volatile boolean wasSkipped;

        /// Whether the partition no longer accepts records, so that `send` must look up the topic
        /// again.
        @GuardedBy("lock")
        boolean isRetired;

        /// Whether a record has specified this partition explicitly. Its records must then not be
        /// moved to another partition.
        volatile boolean isExplicitlyTargeted;

        /// The last known limit. It is looked up again before a record is rejected.
        volatile RecordSizeLimit sizeLimit = RecordSizeLimit.INITIAL;

        Partition(TopicPartition id, TopicRef topicRef, PartitionAccumulator.Settings settings) {
            this.id = id;
            this.topicRef = topicRef;
            this.accumulator = new PartitionAccumulator<>(settings, new ConcurrentLinkedQueue<>());
        }
    }

    private final String name;
    private final TopicRef topicRef;
    private final PartitionAccumulator.Settings settings;
    private final Partitioner partitioner;
    private final StickyPartitioner sticky;

    /// Every partition that the topic has ever had. A topic can be re-created with fewer partitions
    /// and grow again, and there must never be two objects for the same partition.
    @GuardedBy("this")
    private Partition[] allPartitions = new Partition[0];

    private volatile Partition[] partitions = allPartitions;

    @GuardedBy("this")
    private long metadataOffset = Long.MIN_VALUE;

    /// Whether a partition count notification may have been missed.
    final AtomicBoolean isStale = new AtomicBoolean();

    ProducerTopicState(
            String name,
            PartitionAccumulator.Settings settings,
            Partitioner partitioner,
            long seed) {
        this.name = name;
        this.topicRef = ProtoConverter.topicRef(name);
        this.settings = settings;
        this.partitioner = partitioner;
        this.sticky = new StickyPartitioner(settings.batchBytes(), seed);
    }

    /// Updates the partition count, unless a count from a higher metadata offset is already known.
    ///
    /// @return whether the count changed
    synchronized boolean resize(int partitionCount, long atMetadataOffset) {
        if (atMetadataOffset < metadataOffset) {
            return false;
        }
        metadataOffset = atMetadataOffset;
        if (partitionCount == partitions.length) {
            return false;
        }
        if (partitionCount > allPartitions.length) {
            int oldCount = allPartitions.length;
            allPartitions = Arrays.copyOf(allPartitions, partitionCount);
            for (int i = oldCount; i < partitionCount; i++) {
                allPartitions[i] = new Partition(new TopicPartition(name, i), topicRef, settings);
            }
        }
        partitions = Arrays.copyOf(allPartitions, partitionCount);
        for (var partition : allPartitions) {
            setRetired(partition, partition.id.partition() >= partitionCount);
        }
        return true;
    }

    private static void setRetired(Partition partition, boolean isRetired) {
        partition.lock.lock();
        try {
            partition.isRetired = isRetired;
        } finally {
            partition.lock.unlock();
        }
    }

    /// Retires all partitions, unless one is active or has records. Ordering is maintained per
    /// [Partition] object, so a replacement must not be created while the old one has records.
    ///
    /// @return whether the partitions were retired
    synchronized boolean retire() {
        for (var partition : allPartitions) {
            partition.lock.lock();
            try {
                partition.isRetired = !partition.isActive && partition.accumulator.isEmpty();
                if (partition.isRetired) {
                    continue;
                }
            } finally {
                partition.lock.unlock();
            }
            restore();
            return false;
        }
        return true;
    }

    private void restore() {
        for (var partition : partitions) {
            setRetired(partition, false);
        }
    }

    /// Returns whether a record has specified this partition explicitly.
    synchronized boolean isExplicitlyTargeted(int partition) {
        return partition < allPartitions.length && allPartitions[partition].isExplicitlyTargeted;
    }

    int partitionCount() {
        return partitions.length;
    }

    /// Returns the record's explicit partition, otherwise the partitioner's choice, otherwise the
    /// current sticky partition.
    ///
    /// @return `null` if the chosen partition is outside the known partition count
    @Nullable Partition partitionOf(ProducerRecord record) {
        var known = partitions;
        var explicitPartition = record.partition();
        int chosen =
                explicitPartition == null
                        ? partitioner.partition(record, known.length)
                        : explicitPartition;
        if (explicitPartition != null || chosen != Partitioner.ANY) {
            var partition = chosen >= 0 && chosen < known.length ? known[chosen] : null;
            if (explicitPartition != null && partition != null && !partition.isExplicitlyTargeted) {
                partition.isExplicitlyTargeted = true;
            }
            return partition;
        }
        if (known.length == 1) {
            return known[0];
        }
        var value = record.value();
        int bytes = (value == null ? 0 : value.length) + 16;
        synchronized (sticky) {
            return known[sticky.choose(known.length, bytes)];
        }
    }
}
