// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicationLane;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/// The way from this node's replicas to those on other nodes.
///
/// What arrives goes to [LocalPartition#receive][dev.weir.replica.shell.LocalPartition#receive]; a
/// connection that ended, to
/// [LocalPartition#linkBroken][dev.weir.replica.shell.LocalPartition#onLinkBroken] of every
/// partition.
///
/// **Threading:** any thread; nothing here blocks or calls back before it has returned.
public interface ReplicaLinks {

    /// Sends, or loses, a message. Those of one node and lane arrive in order.
    ///
    /// @param message bytes that it carries are the link's from now on: it releases them once,
    ///   whether they were sent or not
    void send(int toNode, ReplicationLane lane, TopicIdPartition partition, ReplicaMessage message);

    /// Whether pushes may go out on a lane now.
    ///
    /// @param onWritable runs once, on any thread, when they may again; only if the answer is
    ///   `false`
    boolean isWritable(int toNode, ReplicationLane lane, Runnable onWritable);

    /// Reads committed batches from another node's replica: for what is damaged here.
    ///
    /// @param offset in the first batch
    /// @param maxBytes most bytes, except for the first batch
    /// @return fails if that node does not give them out
    default CompletableFuture<ByteBuffer> readFromReplica(
            int fromNode, TopicIdPartition partition, long offset, int maxBytes) {
        return CompletableFuture.failedFuture(
                new IllegalStateException("no way to node " + fromNode));
    }

    /// Loses everything.
    ReplicaLinks NONE =
            new ReplicaLinks() {
                @Override
                public void send(
                        int toNode,
                        ReplicationLane lane,
                        TopicIdPartition partition,
                        ReplicaMessage message) {
                    if (message instanceof ReplicaMessage.Push push) {
                        push.batches().release();
                    }
                }

                @Override
                public boolean isWritable(int toNode, ReplicationLane lane, Runnable onWritable) {
                    return false;
                }
            };
}
