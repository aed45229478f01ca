// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.replication.ReplicaMessage;

/// The replication state of a replica that neither leads nor follows, because the partition has no
/// leader or the replica is unassigned, offline or closed. Discards all incoming messages.
///
/// @param silent whether requests to open a session are dropped without sending a rejection
record InactiveState(ReplicaContext context, boolean silent) implements EpochState {

    @Override
    public void onImage(PartitionConfig previousConfig, boolean partitionEpochChanged) {
        // No state depends on the metadata.
    }

    @Override
    public void onEvent(ReplicaEvent.ReplicationEvent event) {
        if (event instanceof ReplicaEvent.Received(int fromNode, ReplicaMessage message)) {
            ReplicaMessageRejector.drop(message, context);
            if (!silent) {
                ReplicaMessageRejector.reject(fromNode, message, context);
            }
        }
    }

    @Override
    public void onAppended(long endOffset) {
        throw new IllegalStateException(
                "an append completed on a replica that is neither leader nor follower; end offset: "
                        + endOffset);
    }

    @Override
    public void onAppendRejected() {
        // No request is waiting for an append.
    }

    @Override
    public void onFlushed() {
        // There is no leader to send an acknowledgement to.
    }

    @Override
    public void onTruncated() {
        // An earlier state requested the truncation, and no step follows it.
    }

    @Override
    public void onTick() {
        // There are no timeouts.
    }

    @Override
    public boolean wantsTicks() {
        return false;
    }

    @Override
    public boolean isTruncating() {
        return false;
    }

    @Override
    public void close() {
        // There is nothing to stop.
    }
}
