// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ReplicaControllerChannel;
import dev.weir.replica.core.ReplicaEffect;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/// Relays messages for the controller, such as ISR changes and directory failures, from the storage
/// layer to the [BrokerLifecycleManager], which sends them. The relay is needed because storage is
/// opened before the manager is created.
///
/// Before [#connect], requests that replicas retry anyway are dropped. A directory failure is
/// reported only once, so it is buffered.
///
/// Thread-safe.
public final class ControllerRequestRelay implements ReplicaControllerChannel {

    private volatile Consumer<LifecycleEvent> target = _ -> {};

    @GuardedBy("this")
    private final List<LifecycleEvent> buffered = new ArrayList<>();

    @GuardedBy("this")
    private boolean isConnected;

    /// Sends the buffered events and all future events to `newTarget`.
    synchronized void connect(Consumer<LifecycleEvent> newTarget) {
        target = newTarget;
        isConnected = true;
        buffered.forEach(newTarget);
        buffered.clear();
    }

    @Override
    public void proposeIsr(TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal) {
        target.accept(new LifecycleEvent.IsrProposed(partition, proposal));
    }

    @Override
    public void confirmFsync(TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation) {
        target.accept(new LifecycleEvent.FsyncCovered(partition, confirmation));
    }

    @Override
    public void reportIncompleteLeader(
            TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader report) {
        target.accept(new LifecycleEvent.LeaderLacksRecords(partition, report));
    }

    /// Reports that a data directory has failed.
    public synchronized void directoryFailed(UUID directoryId) {
        var failed = new LifecycleEvent.DirectoryFailed(directoryId);
        if (isConnected) {
            target.accept(failed);
        } else {
            buffered.add(failed);
        }
    }
}
