// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// Sends replication messages from this node's replicas to replicas on other nodes.
///
/// The implementation passes incoming messages to
/// [LocalPartition#receive][dev.weir.replica.shell.LocalPartition#receive], and reports a closed
/// connection to [LocalPartition#onLinkBroken][dev.weir.replica.shell.LocalPartition#onLinkBroken]
/// of every partition.
///
/// Thread-safe. No method blocks or invokes a callback before it returns.
public interface ReplicaLinks {

    /// Sends a message without a delivery guarantee. Messages to the same node on the same lane
    /// arrive in order.
    ///
    /// @param message the link takes ownership of any batches in it and releases them once, whether
    ///   or not they were sent
    void send(int toNode, ReplicationLane lane, TopicIdPartition partition, ReplicaMessage message);

    /// Returns whether batches may be pushed on a lane now.
    ///
    /// @param onWritable if the result is `false`, runs once, on any thread, when the lane is
    ///   writable again
    boolean isWritable(int toNode, ReplicationLane lane, Runnable onWritable);

    /// Reads committed batches from another node's replica, to repair corruption in the local log.
    ///
    /// @param offset an offset within the first batch to read
    /// @param maxBytes the maximum size of the result; the first batch is returned even if it is
    ///   larger
    /// @return a future that fails if that node does not serve the batches
    default CompletableFuture<ByteBuffer> readFromReplica(
            int fromNode,
            TopicIdPartition partition,
            long offset,
            int maxBytes,
            IsolationLevel isolation) {
        return CompletableFuture.failedFuture(
                new IllegalStateException("no connection to node " + fromNode));
    }

    /// Reads batches from the log of a replica that need not be in sync. They may be uncommitted or
    /// differ from the leader's, so the caller must verify them against its own checksums.
    ///
    /// @param offset an offset within the first batch to read
    /// @param maxBytes the maximum size of the result; the first batch is returned even if it is
    ///   larger
    /// @return no bytes if that log does not have the offset or is corrupt there; fails if the node
    ///   does not respond or its log is not open
    default CompletableFuture<ByteBuffer> readStoredBatches(
            int fromNode, TopicIdPartition partition, long offset, int maxBytes) {
        return CompletableFuture.failedFuture(
                new IllegalStateException("no connection to node " + fromNode));
    }

    /// Checks with other nodes that a partition had no later leader epoch when a request arrived.
    ///
    /// @param receivedNs when the request arrived, as in [FetchParams#receivedNs]
    /// @return a future that completes within seconds and never fails; `false` if there is a later
    ///   epoch, or if too few nodes responded to rule that out
    default CompletableFuture<Boolean> confirmLeadership(
            TopicIdPartition partition, int leaderEpoch, OptionalLong receivedNs) {
        return CompletableFuture.completedFuture(false);
    }

    /// Links that discard all messages and are never writable.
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
