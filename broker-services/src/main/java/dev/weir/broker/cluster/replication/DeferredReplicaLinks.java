// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// A [ReplicaLinks] proxy that lets partitions be opened before the replication transport has
/// started. Messages sent before [#setDelegate] are dropped.
///
/// Thread-safe.
public final class DeferredReplicaLinks implements ReplicaLinks {

    private volatile ReplicaLinks delegate = NONE;
    private volatile ReplicaReader reader = NONE::readFromReplica;
    private volatile StoredBatchReader storedBatchReader = NONE::readStoredBatches;
    private volatile LeadershipCheck leadershipCheck = NONE::confirmLeadership;

    /// Reads records from another node's replica; see [ReplicaLinks#readFromReplica].
    @FunctionalInterface
    public interface ReplicaReader {

        CompletableFuture<ByteBuffer> read(
                int fromNode,
                TopicIdPartition partition,
                long offset,
                int maxBytes,
                IsolationLevel isolation);
    }

    /// Reads another node's log; see [ReplicaLinks#readStoredBatches].
    @FunctionalInterface
    public interface StoredBatchReader {

        CompletableFuture<ByteBuffer> read(
                int fromNode, TopicIdPartition partition, long offset, int maxBytes);
    }

    /// Confirms a leader epoch; see [ReplicaLinks#confirmLeadership].
    @FunctionalInterface
    public interface LeadershipCheck {

        CompletableFuture<Boolean> confirm(
                TopicIdPartition partition, int leaderEpoch, OptionalLong receivedNs);
    }

    /// Sends all further messages through `links`.
    public void setDelegate(ReplicaLinks links) {
        delegate = links;
    }

    /// Sends all further replica reads through `newReader`.
    public void setReader(ReplicaReader newReader) {
        reader = newReader;
    }

    /// Sends all further reads of stored batches through `newReader`.
    public void setStoredBatchReader(StoredBatchReader newReader) {
        storedBatchReader = newReader;
    }

    /// Confirms all further leader epochs with `check`.
    public void setLeadershipCheck(LeadershipCheck check) {
        leadershipCheck = check;
    }

    @Override
    public CompletableFuture<Boolean> confirmLeadership(
            TopicIdPartition partition, int leaderEpoch, OptionalLong receivedNs) {
        return leadershipCheck.confirm(partition, leaderEpoch, receivedNs);
    }

    @Override
    public CompletableFuture<ByteBuffer> readFromReplica(
            int fromNode,
            TopicIdPartition partition,
            long offset,
            int maxBytes,
            IsolationLevel isolation) {
        return reader.read(fromNode, partition, offset, maxBytes, isolation);
    }

    @Override
    public CompletableFuture<ByteBuffer> readStoredBatches(
            int fromNode, TopicIdPartition partition, long offset, int maxBytes) {
        return storedBatchReader.read(fromNode, partition, offset, maxBytes);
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
