// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Holds one produce session's queues of forwarded batches, one [ForwardQueue] per partition.
///
/// An empty queue is kept briefly because it remembers the confirmed leader. It is then dropped, so
/// that a session does not keep a queue for every partition that it ever used.
final class ForwardQueues<P, T> {

    /// How long an empty queue is kept.
    static final long IDLE_TIMEOUT_MS = 1_000;

    private final Map<P, ForwardQueue<P, T>> queues = new LinkedHashMap<>();
    private final Map<P, ForwardQueue<P, T>> active = new LinkedHashMap<>();

    /// The time at which each empty queue became empty, oldest first.
    private final Map<P, Long> emptySinceMs = new LinkedHashMap<>();

    void add(ForwardedBatch<P, T> batch) {
        var partition = batch.partition();
        var queue =
                queues.computeIfAbsent(
                        partition, _ -> new ForwardQueue<>(partition, batch.sinceMs));
        queue.add(batch);
        active.put(partition, queue);
        emptySinceMs.remove(partition);
    }

    /// Returns the partition's queue, or null if there is none.
    @Nullable ForwardQueue<P, T> find(P partition) {
        return queues.get(partition);
    }

    /// Returns all queues, including empty ones.
    Collection<ForwardQueue<P, T>> all() {
        return queues.values();
    }

    /// Returns a copy of the queues that have not been reported as empty.
    List<ForwardQueue<P, T>> active() {
        return List.copyOf(active.values());
    }

    /// Records that a queue has become empty.
    void onEmptied(ForwardQueue<P, T> queue, long nowMs) {
        if (active.remove(queue.partition, queue)) {
            emptySinceMs.put(queue.partition, nowMs);
        }
    }

    /// Drops the queues that have been empty for [#IDLE_TIMEOUT_MS].
    void removeIdle(long nowMs) {
        var oldest = emptySinceMs.entrySet().iterator();
        while (oldest.hasNext()) {
            var next = oldest.next();
            if (nowMs - next.getValue() < IDLE_TIMEOUT_MS) {
                return;
            }
            queues.remove(next.getKey());
            oldest.remove();
        }
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    void clear() {
        queues.clear();
        active.clear();
        emptySinceMs.clear();
    }
}
