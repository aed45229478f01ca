// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.PartitionConfig;

/// The role-specific replication state of a replica during one leader epoch: leader, follower or
/// inactive. A new instance is created for each epoch, so no state carries over from an earlier
/// one.
sealed interface EpochState permits LeaderState, FollowerState, InactiveState, RemoteResetState {

    /// Handles a metadata change within the epoch: to the ISR, the node registrations or the topic
    /// configuration.
    ///
    /// @param previousConfig the configuration before the change
    /// @param partitionEpochChanged whether the partition epoch increased
    void onImage(PartitionConfig previousConfig, boolean partitionEpochChanged);

    /// Handles a replication message, a connection event or a controller response.
    void onEvent(ReplicaEvent.ReplicationEvent event);

    /// Called when all requested appends are in the log.
    ///
    /// @param endOffset the new log end offset, exclusive
    void onAppended(long endOffset);

    /// Called when the requested appends were rejected, so that none of them is in the log.
    void onAppendRejected();

    /// Called when a flush has advanced the durable end offset.
    void onFlushed();

    /// Called when a truncation or reset that this state requested has completed. The next step is
    /// due immediately.
    void onTruncated();

    /// Handles timeouts and retries that are due.
    void onTick();

    /// Returns whether a timeout or retry is pending, so that [#onTick] must be called.
    boolean wantsTicks();

    /// Returns whether the log is being truncated. This state must not be replaced until that
    /// completes.
    boolean isTruncating();

    /// Called when the epoch ends.
    void close();
}
