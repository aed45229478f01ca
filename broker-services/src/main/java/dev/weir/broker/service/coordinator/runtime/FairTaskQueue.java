// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.common.limits.OwnerQueue;
import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

/// A task queue that serves users round-robin, so that a user with many tasks cannot starve the
/// others. Each user's tasks are served in the order in which they were added.
///
/// Unauthenticated clients have no user name. For them, the queue rotates among IP addresses, and
/// within each address among client ids.
///
/// Not thread-safe.
final class FairTaskQueue {

    private final OwnerQueue<Runnable> tasks = OwnerQueue.fifo();

    /// The clients that have tasks, by user or address. This queue decides the turns.
    private final OwnerQueue<ResourceOwner> clients = OwnerQueue.fifo();

    void add(ResourceOwner client, Runnable task) {
        if (tasks.sizeOf(client) == 0) {
            clients.add(client.withoutClientId(), client);
        }
        tasks.add(client, task);
    }

    boolean isEmpty() {
        return tasks.isEmpty();
    }

    /// Removes the task that has the next turn, or returns null if there is none.
    @Nullable Runnable poll() {
        if (isEmpty()) {
            return null;
        }
        var party = clients.nextOwner();
        var client = clients.firstOf(party);
        if (tasks.sizeOf(client) > 1) {
            clients.add(party, client);
        }
        return tasks.take(clients.take(party));
    }
}
