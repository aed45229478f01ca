// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.OpenTransaction;
import dev.weir.replica.core.produce.KeyWindowBudget;
import dev.weir.replica.core.produce.ProducerStateView;
import dev.weir.replica.core.replication.LogResetPoint;

import java.util.List;
import java.util.OptionalLong;

/// The read-only view of a partition's log that the replica state machine uses. Results reflect all
/// appended batches, whether or not they are flushed.
public interface ReplicaLogView extends ProducerStateView {

    /// Returns the partition that the log stores.
    TopicIdPartition partition();

    /// Returns the transactions that have no marker, oldest first.
    List<OpenTransaction> openTransactions();

    /// Returns whether the node has memory for the producer state that a sequenced batch would add.
    /// May evict idle producers to make that so.
    default boolean admitProducer(ReplicaEvent.Produce produce) {
        return true;
    }

    /// Returns the owner's limit for the hashes of recently written keys.
    default KeyWindowBudget keyWindowBudget(ResourceOwner owner) {
        return KeyWindowBudget.UNLIMITED;
    }

    /// See [dev.weir.log.producer.ProducerStates#lastOffsetOf].
    default OptionalLong lastOffsetOf(long producerId) {
        return OptionalLong.empty();
    }

    /// Returns the first retained offset.
    long logStartOffset();

    /// Returns the offset, exclusive, below which the log may lack tombstones; see
    /// [dev.weir.log.PartitionLog#purgeOffset]. Compaction can raise it at any time.
    default long purgeOffset() {
        return 0;
    }

    /// See [dev.weir.log.PartitionLog#copiedHighWatermark].
    default long copiedHighWatermark() {
        return 0;
    }

    /// See [dev.weir.log.PartitionLog#reconciledEpoch].
    default int reconciledEpoch() {
        return latestEpoch();
    }

    /// Returns whether some of the stored data is known to be corrupt.
    default boolean isCorrupt() {
        return false;
    }

    /// Returns the smaller of `highWatermark` and the first offset of any transaction whose marker
    /// is not below it. Must not be called while the log is being truncated.
    long lastStableOffset(long highWatermark);

    /// Returns the leader epoch of the last batch, or -1 if the log never had one.
    int latestEpoch();

    /// Returns the start offset of each leader epoch in the log.
    LeaderEpochHistory epochs();

    /// Returns the starting state for a follower whose log does not overlap this one.
    LogResetPoint resetPoint();
}
