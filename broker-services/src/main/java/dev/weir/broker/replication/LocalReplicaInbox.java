// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicationLane;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.Optional;

/// Delivers incoming replication messages to this node's replicas.
///
/// If the replica does not exist here, for example because this node's metadata is stale, a request
/// to open a session is rejected and any other message is dropped.
///
/// Thread-safe. On an event loop, the replica processes the message inline.
public final class LocalReplicaInbox implements ReplicaInbox {

    private final PartitionRegistry partitions;
    private final ReplicaLinks links;

    /// @param partitions this node's replicas
    /// @param links sends the rejections
    public LocalReplicaInbox(PartitionRegistry partitions, ReplicaLinks links) {
        this.partitions = partitions;
        this.links = links;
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
            links.send(
                    fromNode,
                    lane,
                    partition,
                    new ReplicaMessage.Rejected(open.session(), open.leaderEpoch()));
        }
    }

    @Override
    public void linkBroken(int node, ReplicationLane lane, TopicIdPartition partition) {
        find(partition).ifPresent(replica -> replica.onLinkBroken(node, lane));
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
