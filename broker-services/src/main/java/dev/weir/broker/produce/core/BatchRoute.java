// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

/// Which route the batches of one sender for one partition take: to the replica of this node, or
/// forwarded to another one. Batches on one route may be overtaken by those on the other, so a
/// batch takes the route of those before it.
///
/// **Local.** What the replica here does not take comes back and is forwarded after all. So a batch
/// may go there only while none is forwarded, and while others are there only under the leader
/// epoch that they named. The shell sees to it that the replica had heard of this epoch: if it
/// refuses them nevertheless, it refuses this batch too, whatever it has become since.
///
/// **Forwarded.** Batches wait until none is at the replica here: those that come back go first.
public final class BatchRoute {

    private int localCount;
    private int localEpoch;
    private int forwardedCount;

    /// A batch could go to the replica here.
    ///
    /// @param epoch of the leadership that it would name
    /// @return whether it may, and is counted
    public boolean tryLocal(int epoch) {
        if (forwardedCount > 0 || (localCount > 0 && localEpoch != epoch)) {
            return false;
        }
        localCount++;
        localEpoch = epoch;
        return true;
    }

    /// A batch has left the replica here, or stays there for good.
    ///
    /// @return whether there are forwarded batches that waited for it
    public boolean onLocalEnded() {
        localCount--;
        return localCount == 0 && forwardedCount > 0;
    }

    /// Whether forwarded batches have to wait.
    public boolean isLocal() {
        return localCount > 0;
    }

    /// A batch is forwarded.
    public void onForwardStarted() {
        forwardedCount++;
    }

    /// A forwarded batch is answered.
    public void onForwardEnded() {
        forwardedCount--;
    }

    /// Whether no batch is on its way.
    public boolean isUnused() {
        return localCount == 0 && forwardedCount == 0;
    }
}
