// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import java.util.ArrayList;
import java.util.List;

/// Holds the callbacks that wait for the replication stream to a follower to become writable again
/// after backpressure. There is one instance per node and lane, and it outlives individual streams.
///
/// Each replica has at most one waiter per follower, because it does not register again until it
/// has been resumed.
///
/// Thread-safe. Callbacks run outside the lock, on the thread that calls [#resumeAll].
final class WritabilityWaiters {

    private final List<Runnable> waiters = new ArrayList<>();

    /// Registers `resume` to run on the next [#resumeAll].
    void await(Runnable resume) {
        synchronized (waiters) {
            waiters.add(resume);
        }
    }

    /// Removes and runs all registered callbacks.
    void resumeAll() {
        Runnable[] resumed;
        synchronized (waiters) {
            if (waiters.isEmpty()) {
                return;
            }
            resumed = waiters.toArray(Runnable[]::new);
            waiters.clear();
        }
        for (var waiter : resumed) {
            waiter.run();
        }
    }
}
