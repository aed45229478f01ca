// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.common.limits.ResourceOwner;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;

/// A queue that groups its entries by owner, such as the user that sent a command, and serves the
/// owners round-robin. The entries of one owner keep their order. Not thread-safe.
final class RoundRobinQueue<T> {
    private final LinkedHashMap<ResourceOwner, ArrayDeque<T>> queues = new LinkedHashMap<>();

    void add(ResourceOwner owner, T entry) {
        queues.computeIfAbsent(owner, _ -> new ArrayDeque<>()).add(entry);
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    /// Removes the oldest entry of the next owner. The queue must not be empty.
    T remove() {
        var next = queues.pollFirstEntry();
        var entry = next.getValue().remove();
        if (!next.getValue().isEmpty()) {
            queues.put(next.getKey(), next.getValue());
        }
        return entry;
    }
}
