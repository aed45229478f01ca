// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.Murmur2;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Chooses the partition for a record that does not specify one.
///
/// Called on the sending thread for every such record, so implementations must be fast and
/// thread-safe.
@FunctionalInterface
public interface Partitioner {

    /// The return value that leaves the choice to the producer's sticky partitioning, which sends
    /// about one batch of records to a partition before it switches to another.
    int ANY = -1;

    /// The default partitioner. Uses the murmur2 hash of the key, as Kafka's Java client does, so
    /// that both clients send a key to the same partition. Returns [#ANY] for a record without a
    /// key.
    Partitioner BY_KEY =
            new Partitioner() {
                @Override
                public int partition(ProducerRecord record, int partitionCount) {
                    var key = record.key();
                    return key == null ? ANY : Murmur2.partition(key, partitionCount);
                }

                @Override
                public String toString() {
                    return "BY_KEY";
                }
            };

    /// Returns the partition for a record.
    ///
    /// @param record the record to send
    /// @param partitionCount the topic's current number of partitions, at least 1; it can change
    ///   between calls
    /// @return a partition from 0 (inclusive) to `partitionCount` (exclusive), or [#ANY]
    int partition(ProducerRecord record, int partitionCount);

    /// Returns a partitioner that cycles through each topic's partitions record by record, ignoring
    /// keys. It gives the most even distribution, at the cost of smaller batches and of per-key
    /// ordering.
    static Partitioner roundRobin() {
        Map<String, AtomicInteger> counters = new ConcurrentHashMap<>();
        return new Partitioner() {
            @Override
            public int partition(ProducerRecord record, int partitionCount) {
                var counter =
                        counters.computeIfAbsent(record.topic(), ignored -> new AtomicInteger());
                return Math.floorMod(counter.getAndIncrement(), partitionCount);
            }

            @Override
            public String toString() {
                return "roundRobin";
            }
        };
    }
}
