// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.rpc;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.TopicDescription;
import dev.weir.client.TopicPartition;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// Remembers the leaders of a topic for one second, so that a tool that visits every partition does
/// not describe the whole topic for each partition. A stale address is harmless, because a node
/// forwards requests to the current leader. Thread-safe.
public final class LeaderAddressCache {
    private static final long MAX_AGE_NS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_TOPICS = 64;

    private final LongSupplier nanoTime;
    private final Map<String, Leaders> byTopic = new ConcurrentHashMap<>();

    private record Leaders(Map<Integer, String> addresses, long describedAtNs) {}

    public LeaderAddressCache(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /// Returns the address of a partition's leader, or empty if none is known or it has expired.
    Optional<String> get(TopicPartition partition) {
        return Optional.ofNullable(byTopic.get(partition.topic()))
                .filter(leaders -> nanoTime.getAsLong() - leaders.describedAtNs < MAX_AGE_NS)
                .map(leaders -> leaders.addresses.get(partition.partition()));
    }

    /// Forgets the leaders of a topic.
    void remove(String topic) {
        byTopic.remove(topic);
    }

    /// Replaces the leaders of a topic.
    void put(TopicDescription topic) {
        var addresses =
                topic.getPartitionsList().stream()
                        .filter(each -> !each.getLeaderAddress().isEmpty())
                        .collect(
                                Collectors.toMap(
                                        PartitionDescription::getPartition,
                                        PartitionDescription::getLeaderAddress));
        if (byTopic.size() >= MAX_TOPICS) {
            byTopic.clear();
        }
        byTopic.put(topic.getName(), new Leaders(addresses, nanoTime.getAsLong()));
    }
}
