// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

/// Receives replication messages and stream events from other nodes and passes them to the local
/// partitions.
///
/// Implementations must be thread-safe and must not block.
public interface ReplicaInbox {

    /// Delivers a message. Messages from the same node and lane are delivered in order, one at a
    /// time.
    ///
    /// @param message the inbox must release its batches exactly once
    void receive(
            int fromNode, ReplicationLane lane, TopicIdPartition partition, ReplicaMessage message);

    /// Reports that the partition's stream with `node` ended, so messages may have been lost. Must
    /// only enqueue the event.
    void linkBroken(int node, ReplicationLane lane, TopicIdPartition partition);

    /// Reports that a frame from the leader is arriving slowly on the stream that the partition
    /// uses with that node. Called on both nodes, every 400 ms during the transfer. Only enqueues.
    void slowTransfer(int node, ReplicationLane lane, TopicIdPartition partition);
}
