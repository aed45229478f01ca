// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicationLane;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/// Links for partitions that are there before the streams are. Until [#setDelegate] everything is
/// lost.
///
/// **Threading:** any thread.
public final class DeferredReplicaLinks implements ReplicaLinks {

    private volatile ReplicaLinks delegate = NONE;
    private volatile ReplicaReader reader = NONE::readFromReplica;

    /// Reads single copies, see [ReplicaLinks#readFromReplica].
    @FunctionalInterface
    public interface ReplicaReader {

        CompletableFuture<ByteBuffer> read(
                int fromNode, TopicIdPartition partition, long offset, int maxBytes);
    }

    /// From now on everything goes there.
    public void setDelegate(ReplicaLinks links) {
        delegate = links;
    }

    /// From now on copies are read there.
    public void setReader(ReplicaReader newReader) {
        reader = newReader;
    }

    @Override
    public CompletableFuture<ByteBuffer> readFromReplica(
            int fromNode, TopicIdPartition partition, long offset, int maxBytes) {
        return reader.read(fromNode, partition, offset, maxBytes);
    }

    @Override
    public void send(
            int toNode, ReplicationLane lane, TopicIdPartition partition, ReplicaMessage message) {
        delegate.send(toNode, lane, partition, message);
    }

    @Override
    public boolean isWritable(int toNode, ReplicationLane lane, Runnable resume) {
        return delegate.isWritable(toNode, lane, resume);
    }
}
