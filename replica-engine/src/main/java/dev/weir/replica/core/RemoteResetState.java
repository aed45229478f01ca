// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.replication.ReplicaMessage;

/// The state of an elected replica whose log must restart at the end of the remote log before it
/// can lead; see [RemoteLogPolicy]. It serves no request meanwhile. The reset needs only the
/// metadata, and so does not wait for remote storage.
///
/// Not thread-safe: owned by the replica's state machine.
final class RemoteResetState implements EpochState {

    /// The delay after a reset that lacked the disk space to quarantine the log.
    private static final long RETRY_MS = 1_000;

    private final ReplicaContext context;
    private boolean isResetting = true;
    private long retryAtMs;

    /// Requests the reset.
    RemoteResetState(ReplicaContext context) {
        this.context = context;
        context.emit(new ReplicaEffect.ResetToRemoteEnd(context.committed().remote()));
    }

    /// Records that the reset has left the log unchanged.
    void onTruncationRejected() {
        isResetting = false;
        retryAtMs = context.nowMs() + RETRY_MS;
    }

    /// Returns whether the replica should try again to take up its role.
    boolean isFinished() {
        return !isResetting && context.nowMs() >= retryAtMs;
    }

    @Override
    public void onTruncated() {
        isResetting = false;
        retryAtMs = context.nowMs();
    }

    @Override
    public boolean isTruncating() {
        return isResetting;
    }

    @Override
    public boolean wantsTicks() {
        return !isResetting;
    }

    @Override
    public void onEvent(ReplicaEvent.ReplicationEvent event) {
        if (event instanceof ReplicaEvent.Received(_, ReplicaMessage message)) {
            ReplicaMessageRejector.drop(message, context);
        }
    }

    @Override
    public void onAppended(long endOffset) {
        throw new IllegalStateException(
                "an append completed during a reset; end offset: " + endOffset);
    }

    @Override
    public void onImage(PartitionConfig previousConfig, boolean partitionEpochChanged) {
        // The next attempt uses the newest metadata.
    }

    @Override
    public void onAppendRejected() {
        // No request is waiting for an append.
    }

    @Override
    public void onFlushed() {
        // No replica is waiting for a flush.
    }

    @Override
    public void onTick() {
        // The state machine replaces this state once it is finished.
    }

    @Override
    public void close() {
        // A running reset completes by itself.
    }
}
