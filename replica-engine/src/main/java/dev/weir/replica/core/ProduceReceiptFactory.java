// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.replication.ReplicaOffsets;

import java.util.ArrayList;
import java.util.List;

/// Builds the [ProduceReceipt] for a completed produce request from the replicas' known end
/// offsets. The receipt states the durability that was reached, not the one that was requested.
final class ProduceReceiptFactory {

    private ProduceReceiptFactory() {}

    /// @param leaderEpoch the epoch of the responding leader
    /// @param ends the end offsets of all replicas, in ascending order of node id
    /// @param isr the committed ISR
    static ProduceReceipt of(
            PendingProduces.PendingProduce pending,
            int leaderEpoch,
            List<ReplicaOffsets> ends,
            List<Integer> isr) {
        var holders = new ArrayList<Integer>(ends.size());
        var durableHolders = new ArrayList<Integer>(ends.size());
        for (var end : ends) {
            if (end.appendedOffset() >= pending.endOffset()) {
                holders.add(end.nodeId());
            }
            if (end.durableOffset() >= pending.endOffset()) {
                durableHolders.add(end.nodeId());
            }
        }
        return new ProduceReceipt(
                pending.baseOffset(),
                Math.toIntExact(pending.endOffset() - pending.baseOffset()),
                leaderEpoch,
                durabilityReached(pending.acks(), durableHolders, isr),
                holders,
                durableHolders,
                pending.duplicate(),
                pending.logAppendTimeMs());
    }

    /// Only `acks=all` waits for the high watermark, so other requests are guaranteed no more than
    /// the leader's append.
    private static Durability durabilityReached(
            Acks acks, List<Integer> durableHolders, List<Integer> isr) {
        if (acks != Acks.ALL) {
            return Durability.LEADER;
        }
        return durableHolders.containsAll(isr) ? Durability.FSYNC : Durability.REPLICATED;
    }
}
