// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// What a replica does about the other replicas, in one leader epoch: lead, follow, or nothing. A
/// new one is made for each epoch, so nothing of an earlier epoch is ever counted.
sealed interface EpochState permits LeaderState, FollowerState, InactiveState {

    /// The image changed, within the epoch: members, registrations or the topic's configuration.
    ///
    /// @param previousConfig the configuration until now
    /// @param partitionEpochChanged the partition epoch rose
    void onImage(PartitionConfig previousConfig, boolean partitionEpochChanged);

    /// Something that concerns replication happened.
    void onEvent(ReplicaEvent.ReplicationEvent event);

    /// Everything asked for is in the log.
    ///
    /// @param endOffset the log end now, exclusive
    void onAppended(long endOffset);

    /// Nothing of what was asked for is in the log.
    void onAppendRejected();

    /// A flush has moved the durable end.
    void onFlushed();

    /// The log was cut or begun anew, as this side has asked. What follows is due at once.
    void onTruncated();

    /// Time passed.
    void onTick();

    /// Whether only time can move something that waits.
    boolean wantsTicks();

    /// The log is being cut; until it is done there is no other side.
    boolean isTruncating();

    /// The epoch is over.
    void close();
}
