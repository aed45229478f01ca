// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.TopicRef;
import dev.weir.client.core.PartitionAccumulator;
import dev.weir.client.core.StickyPartitioner;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;

/// A topic that a producer sends to: its partitions' accumulators and the choice between them.
final class ProducerTopicState {

    /// One partition. Its lock guards accumulator and flags; full batches are taken without it.
    static final class Partition {
        final TopicPartition id;
        final TopicRef topicRef;
        final PartitionAccumulator<SendCallback> accumulator;

        /// No monitor: users and the producer's turns meet here, and a monitor that was contended
        /// once stays slow.
        final ReentrantLock lock = new ReentrantLock();

        /// Whether the producer's turns look at it.
        boolean isActive;

        /// Whether a turn would take a full batch now: else an answer brings the next one first.
        boolean isAwaited;

        /// Whether a turn went on without it because the lock was taken: who had it wakes the
        /// turns.
        volatile boolean wasSkipped;

        /// Whether it takes no records any more: the topic is to be looked up again.
        boolean isRetired;

        /// Whether a program names it: its records are for this partition and no other.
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

    /// All that there ever were. The topic may be made anew with fewer partitions, and grow again:
    /// there must not be two objects for the same partition.
    private Partition[] allPartitions = new Partition[0];

    private volatile Partition[] partitions = allPartitions;
    private long metadataOffset = Long.MIN_VALUE;

    /// Whether nobody would say that the topic has changed.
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

    /// Takes note of the topic's number of partitions, unless something newer is known.
    ///
    /// @return whether it is another one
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

    /// Ends the use of these partitions, unless one of them has records: their order is theirs
    /// alone, so another object for the same partition must not exist beside them.
    ///
    /// @return whether it has ended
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

    /// Whether a program has sent records to this very partition.
    synchronized boolean isExplicitlyTargeted(int partition) {
        return partition < allPartitions.length && allPartitions[partition].isExplicitlyTargeted;
    }

    int partitionCount() {
        return partitions.length;
    }

    /// The partition of a record: the one it names, the partitioner's, or the one in turn.
    ///
    /// @return `null` if that one is not known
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
