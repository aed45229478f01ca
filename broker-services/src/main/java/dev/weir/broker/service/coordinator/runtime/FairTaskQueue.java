// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Queue;
import java.util.SequencedMap;

/// A task queue that serves users round-robin, so that a user with many tasks cannot starve the
/// others. Each user's tasks are served in the order in which they were added.
///
/// Unauthenticated clients have no user name. For them, the queue rotates among IP addresses, and
/// within each address among client ids.
///
/// Not thread-safe.
final class FairTaskQueue {

    /// The tasks by user or address, and then by client id. The first entries have the next turn.
    private final SequencedMap<ResourceOwner, SequencedMap<ResourceOwner, Queue<Runnable>>> tasks =
            new LinkedHashMap<>();

    void add(ResourceOwner owner, Runnable task) {
        tasks.computeIfAbsent(owner.withoutClientId(), _ -> new LinkedHashMap<>())
                .computeIfAbsent(owner, _ -> new ArrayDeque<>())
                .add(task);
    }

    boolean isEmpty() {
        return tasks.isEmpty();
    }

    /// Removes the task that has the next turn, or returns null if there is none.
    @Nullable Runnable poll() {
        var owner = tasks.pollFirstEntry();
        if (owner == null) {
            return null;
        }
        var clients = owner.getValue();
        var client = clients.pollFirstEntry();
        var task = client.getValue().remove();
        if (!client.getValue().isEmpty()) {
            clients.putLast(client.getKey(), client.getValue());
        }
        if (!clients.isEmpty()) {
            tasks.putLast(owner.getKey(), clients);
        }
        return task;
    }
}
