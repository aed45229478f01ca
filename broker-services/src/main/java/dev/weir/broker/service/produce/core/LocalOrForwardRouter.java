// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.core;

/// Decides whether a producer's next batch for one partition is appended on this node or forwarded
/// to a leader on another node. To preserve the order of batches, it keeps using the same route
/// while earlier batches are in flight.
///
/// A batch that the local replica rejects is forwarded instead. A batch may therefore go to the
/// local replica only while none is being forwarded, and only in the same leader epoch as the other
/// local batches. The caller ensures that the replica has applied that epoch, so if it rejects the
/// earlier batches, it rejects this one too, whatever its role has become since.
///
/// Forwarded batches wait until no batch is at the local replica, because rejected local batches
/// must be sent first.
public final class LocalOrForwardRouter {

    private int localCount;
    private int localEpoch;
    private int forwardedCount;

    /// Tries to route a batch to the local replica.
    ///
    /// @param epoch the leader epoch that the append would specify
    /// @return whether the batch may go there, in which case it is counted
    public boolean tryLocal(int epoch) {
        if (forwardedCount > 0 || (localCount > 0 && localEpoch != epoch)) {
            return false;
        }
        localCount++;
        localEpoch = epoch;
        return true;
    }

    /// Records that a local batch was appended or rejected.
    ///
    /// @return whether forwarded batches were waiting and can now be sent
    public boolean onLocalEnded() {
        localCount--;
        return localCount == 0 && forwardedCount > 0;
    }

    /// Returns whether any batch is at the local replica, so that forwarded batches must wait.
    public boolean isLocal() {
        return localCount > 0;
    }

    /// Records that a batch is being forwarded.
    public void onForwardStarted() {
        forwardedCount++;
    }

    /// Records that a forwarded batch has completed.
    public void onForwardEnded() {
        forwardedCount--;
    }

    /// Returns whether no batch is in flight on either route.
    public boolean isUnused() {
        return localCount == 0 && forwardedCount == 0;
    }
}
