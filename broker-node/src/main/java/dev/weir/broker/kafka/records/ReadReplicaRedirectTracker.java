// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.Map;

/// Remembers the offsets at which one connection was sent to preferred read replicas (KIP-392).
///
/// A consumer that returns to the leader with the same offset could not read from the replica: the
/// replica may be unreachable, catching up or corrupt. The leader then serves that fetch itself, so
/// the consumer makes progress instead of alternating between the two nodes.
///
/// Thread-safe. Holds at most [#MAX_PARTITIONS] entries.
final class ReadReplicaRedirectTracker implements AutoCloseable {

    private static final int MAX_PARTITIONS = 10_000;

    private final Map<TopicIdPartition, Long> offsets = new HashMap<>();

    /// Records a redirect.
    ///
    /// @return `false` if the previous redirect for this partition was at the same offset
    synchronized boolean tryRedirect(TopicIdPartition partition, long offset) {
        if (offsets.size() >= MAX_PARTITIONS && !offsets.containsKey(partition)) {
            offsets.clear();
        }
        var previous = offsets.put(partition, offset);
        return previous == null || previous != offset;
    }

    @Override
    public synchronized void close() {
        offsets.clear();
    }
}
