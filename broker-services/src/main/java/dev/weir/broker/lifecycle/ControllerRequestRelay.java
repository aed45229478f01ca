// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle;

import dev.weir.broker.lifecycle.core.LifecycleEvent;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ReplicaControllerChannel;
import dev.weir.replica.core.ReplicaEffect;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/// What partitions and directories tell the controller, before there is a membership that carries
/// it: directories are opened first, as the registration says how they were found.
///
/// **Threading:** any thread. Until [#connect] what leaders repeat is lost; a failed directory,
/// which nobody reports twice, is remembered.
public final class ControllerRequestRelay implements ReplicaControllerChannel {

    private volatile Consumer<LifecycleEvent> target = _ -> {};

    // Guarded by this.
    private final List<LifecycleEvent> buffered = new ArrayList<>();
    private boolean isConnected;

    /// From now on events go there.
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
            TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader kept) {
        target.accept(new LifecycleEvent.LeaderLacksRecords(partition, kept.leaderEpoch()));
    }

    /// A directory failed.
    public synchronized void directoryFailed(UUID directoryId) {
        var failed = new LifecycleEvent.DirectoryFailed(directoryId);
        if (isConnected) {
            target.accept(failed);
        } else {
            buffered.add(failed);
        }
    }
}
