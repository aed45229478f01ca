// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.Lane;
import dev.weir.replica.core.ReplicaMessage;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/// Links for partitions that are there before the streams are. Until [#lead] everything is lost.
///
/// **Threading:** any thread.
public final class LateLinks implements ReplicaLinks {

    private volatile ReplicaLinks target = NONE;
    private volatile Copies copies = NONE::readCopy;

    /// Reads single copies, see [ReplicaLinks#readCopy].
    @FunctionalInterface
    public interface Copies {

        CompletableFuture<ByteBuffer> read(
                int fromNode, TopicIdPartition partition, long offset, int bytesMax);
    }

    /// From now on everything goes there.
    public void lead(ReplicaLinks links) {
        target = links;
    }

    /// From now on copies are read there.
    public void readFrom(Copies newCopies) {
        copies = newCopies;
    }

    @Override
    public CompletableFuture<ByteBuffer> readCopy(
            int fromNode, TopicIdPartition partition, long offset, int bytesMax) {
        return copies.read(fromNode, partition, offset, bytesMax);
    }

    @Override
    public void send(int toNode, Lane lane, TopicIdPartition partition, ReplicaMessage message) {
        target.send(toNode, lane, partition, message);
    }

    @Override
    public boolean admits(int toNode, Lane lane, Runnable resume) {
        return target.admits(toNode, lane, resume);
    }
}
