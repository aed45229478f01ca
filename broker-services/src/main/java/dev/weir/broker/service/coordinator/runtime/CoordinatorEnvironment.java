// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;

import java.util.Optional;
import java.util.concurrent.Executor;

/// The thread, timers, clock, metadata and logs that a [CoordinatorRuntime] uses. A node provides a
/// [NodeCoordinatorEnvironment], and the simulator provides its own implementation. Thread-safe; no
/// method blocks.
public interface CoordinatorEnvironment extends Executor {

    /// Runs a task on the coordinator thread after a delay. Tasks with equal delays keep their
    /// order.
    void schedule(long delayMs, Runnable task);

    @Override
    default void execute(Runnable task) {
        schedule(0, task);
    }

    /// Runs the task of a client on the coordinator thread. The tasks of one owner keep their
    /// order, but those of other owners and of [#schedule] may overtake them.
    default void execute(ResourceOwner owner, Runnable task) {
        execute(task);
    }

    /// Returns the current time.
    CoordinatorTimestamp now();

    /// Returns this node's latest metadata image.
    ClusterImage image();

    /// Returns this node's replica of a partition, or empty if it has none yet.
    Optional<Partition> replica(TopicIdPartition id);
}
