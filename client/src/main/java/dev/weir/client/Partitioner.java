// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.Murmur2;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Chooses the partition of a record that names none. Called by every thread that sends, for each
/// record: quick, and safe for many threads.
@FunctionalInterface
public interface Partitioner {

    /// No choice: the record goes where records without a key go, to one partition until a batch's
    /// worth went there, then to another.
    int ANY = -1;

    /// By the key's hash, as Kafka's clients do it, so that a key's records stay in order wherever
    /// they are sent from. Without a key: [#ANY].
    Partitioner BY_KEY =
            (record, partitionCount) -> {
                var key = record.key();
                return key == null ? ANY : Murmur2.partition(key, partitionCount);
            };

    /// The partition for a record.
    ///
    /// @param partitionCount of the record's topic, at least 1; it may grow
    /// @return from 0, below `partitionCount`; or [#ANY]
    int partition(ProducerRecord record, int partitionCount);

    /// Each record of a topic to the next partition, whatever its key: evenest, at the price of
    /// smaller batches and of the order of keys.
    static Partitioner roundRobin() {
        Map<String, AtomicInteger> counters = new ConcurrentHashMap<>();
        return (record, partitionCount) ->
                Math.floorMod(
                        counters.computeIfAbsent(record.topic(), ignored -> new AtomicInteger())
                                .getAndIncrement(),
                        partitionCount);
    }
}
