// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The partitions to which one sender forwards. One without batches still knows which leader has
/// taken the last ones, so it stays for a while; then it is dropped, or a sender that once had many
/// partitions would keep them all.
final class ForwardQueues<P, T> {

    /// How long a partition without batches stays.
    static final long IDLE_TIMEOUT_MS = 1_000;

    private final Map<P, ForwardQueue<P, T>> queues = new LinkedHashMap<>();
    private final Map<P, ForwardQueue<P, T>> active = new LinkedHashMap<>();

    /// Since when a partition has no batches, the longest first.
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

    /// `null` for a partition that is not here.
    @Nullable ForwardQueue<P, T> find(P partition) {
        return queues.get(partition);
    }

    /// All, those without batches included.
    Collection<ForwardQueue<P, T>> all() {
        return queues.values();
    }

    /// Those that had batches when they were last looked at, as of now.
    List<ForwardQueue<P, T>> active() {
        return List.copyOf(active.values());
    }

    /// One has no batches any more.
    void onEmptied(ForwardQueue<P, T> queue, long nowMs) {
        if (active.remove(queue.partition, queue)) {
            emptySinceMs.put(queue.partition, nowMs);
        }
    }

    /// Drops those that have been without batches for long enough.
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
