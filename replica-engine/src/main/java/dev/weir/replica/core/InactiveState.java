// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// Takes part in nothing: nobody leads, or this replica is offline or closed.
///
/// @param context the replica's
/// @param silent not even a refusal is sent
record InactiveState(ReplicaContext context, boolean silent) implements EpochState {

    @Override
    public void onImage(PartitionConfig previousConfig, boolean partitionEpochChanged) {
        // Nothing depends on it.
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
        throw new IllegalStateException("append without leading or following: " + endOffset);
    }

    @Override
    public void onAppendRejected() {
        // Nothing waits for it.
    }

    @Override
    public void onFlushed() {
        // Nobody is told.
    }

    @Override
    public void onTruncated() {
        // It was asked for before; nothing follows it.
    }

    @Override
    public void onTick() {
        // Nothing waits.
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
        // Nothing was begun.
    }
}
