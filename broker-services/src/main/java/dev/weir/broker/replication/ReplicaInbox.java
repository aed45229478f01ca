// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicationLane;

/// Where messages of other nodes' replicas go.
///
/// **Threading:** any thread; nothing here blocks.
public interface ReplicaInbox {

    /// A message came. Those of one node and lane come in order, one at a time.
    ///
    /// @param message the inbox releases the bytes that it carries, once
    void receive(
            int fromNode, ReplicationLane lane, TopicIdPartition partition, ReplicaMessage message);

    /// The stream that the partition used with that node ended: messages may be lost. Only
    /// enqueues.
    void linkBroken(int node, ReplicationLane lane, TopicIdPartition partition);

    /// Reports that a frame from the leader is arriving slowly on the stream that the partition
    /// uses with that node. Called on both nodes, every 400 ms during the transfer. Only enqueues.
    void slowTransfer(int node, ReplicationLane lane, TopicIdPartition partition);
}
