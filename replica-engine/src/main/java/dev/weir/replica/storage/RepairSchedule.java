// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// Decides when, and in which order, the corrupt partitions of a data directory are repaired.
///
/// After a read from another node has timed out, all repairs skip that node for some time. If only
/// one of its disks hangs, a fixed schedule could give the next read to a partition on that disk
/// every time, and the others would never be repaired. The order and the retry delay therefore
/// vary.
///
/// Not thread-safe. Times are monotonic.
final class RepairSchedule {

    private static final long MIN_RETRY_MS = 2_500;
    private static final long MAX_RETRY_MS = 5_000;

    /// The seed is fixed, so that simulations are reproducible.
    private final RandomGenerator random = new SplittableRandom(0);

    private final Map<TopicIdPartition, Long> retryAtMs = new HashMap<>();

    /// Returns the corrupt partitions that are not waiting for a retry, in the order of repair.
    <T> List<T> due(Collection<T> corrupt, Function<T, TopicIdPartition> idOf, long nowMs) {
        retryAtMs.values().removeIf(atMs -> atMs <= nowMs);
        var due = new ArrayList<>(corrupt);
        due.removeIf(partition -> retryAtMs.containsKey(idOf.apply(partition)));
        Collections.shuffle(due, random);
        return due;
    }

    /// Delays the next repair of a partition for which no other replica had the data.
    void onFailure(TopicIdPartition partition, long nowMs) {
        retryAtMs.put(partition, nowMs + random.nextLong(MIN_RETRY_MS, MAX_RETRY_MS));
    }
}
