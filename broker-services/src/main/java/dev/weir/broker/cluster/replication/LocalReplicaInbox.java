// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.HeapScale;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.OutputCork;
import dev.weir.mailbox.TurnBatch;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionExecutors;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Delivers incoming replication messages to this node's replicas.
///
/// A follower may create a new partition before its leader does. Its request to open a session then
/// waits here until this node has applied the next metadata change. If it were rejected at once,
/// the retries for hundreds of new partitions would take the time that a slow node needs to create
/// them. Any other message for a missing replica is dropped.
///
/// Idle partitions learn of a broken link up to half a second late. When a node fails, thousands of
/// them would otherwise try to reconnect while the partitions in use are changing their leaders.
///
/// Thread-safe. On an event loop, the replica processes the message inline.
public final class LocalReplicaInbox implements ReplicaInbox {

    /// Further requests for missing replicas are rejected at once.
    static final int MAX_WAITING_REQUESTS = HeapScale.of(20_000);

    private record Follower(int node, TopicIdPartition partition) {}

    private final PartitionRegistry partitions;
    private final ReplicaLinks links;

    /// The latest request of each follower whose partition is missing here.
    private final Map<Follower, ReplicaMessage.OpenSession> waiting = new ConcurrentHashMap<>();

    /// The replicas that have deferred a broken link. A timer is pending unless it is empty.
    @GuardedBy("this")
    private List<LocalPartition> deferred = new ArrayList<>();

    /// @param partitions this node's replicas
    /// @param links sends the rejections
    public LocalReplicaInbox(PartitionRegistry partitions, ReplicaLinks links) {
        this.partitions = partitions;
        this.links = links;
        partitions.addApplyListener(() -> OutputCork.forEach(waiting.keySet(), this::resume));
    }

    @Override
    public void receive(
            int fromNode,
            ReplicationLane lane,
            TopicIdPartition partition,
            ReplicaMessage message) {
        var replica = find(partition);
        if (replica.isPresent()) {
            replica.get().receive(fromNode, lane, message);
        } else if (message instanceof ReplicaMessage.Push push) {
            push.batches().release();
        } else if (message instanceof ReplicaMessage.OpenSession open) {
            var follower = new Follower(fromNode, partition);
            waiting.put(follower, open);
            // The replica is offline, or has been created since the first lookup.
            if (partitions.find(partition).isPresent() || waiting.size() > MAX_WAITING_REQUESTS) {
                resume(follower);
            }
        }
    }

    private void resume(Follower follower) {
        var open = waiting.remove(follower);
        if (open == null) {
            return;
        }
        var replica = find(follower.partition);
        if (replica.isPresent()) {
            replica.get().receive(follower.node, open.lane(), open);
        } else {
            var rejection = new ReplicaMessage.Rejected(open.session(), open.leaderEpoch());
            links.send(follower.node, open.lane(), follower.partition, rejection);
        }
    }

    @Override
    public void linkBroken(int node, ReplicationLane lane, TopicIdPartition partition) {
        var replica = find(partition);
        if (replica.isPresent() && replica.get().deferLinkBroken(node, lane)) {
            addDeferred(replica.get());
        }
    }

    private synchronized void addDeferred(LocalPartition replica) {
        if (deferred.isEmpty()) {
            PartitionExecutors.SHARED_TIMER.execute(
                    () -> TurnBatch.forEach(takeDeferred(), LocalPartition::processDeferred));
        }
        deferred.add(replica);
    }

    private synchronized List<LocalPartition> takeDeferred() {
        var taken = deferred;
        deferred = new ArrayList<>();
        return taken;
    }

    @Override
    public void slowTransfer(int node, ReplicationLane lane, TopicIdPartition partition) {
        find(partition).ifPresent(replica -> replica.onSlowTransfer(node, lane));
    }

    private Optional<LocalPartition> find(TopicIdPartition partition) {
        return partitions
                .find(partition)
                .filter(LocalPartition.class::isInstance)
                .map(LocalPartition.class::cast);
    }
}
