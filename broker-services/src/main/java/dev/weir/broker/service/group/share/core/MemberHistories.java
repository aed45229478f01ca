// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;

/// Tracks which losses of records can have affected each member of a share group, and for which of
/// them the member has been [verified][UnverifiedMembers].
///
/// A quorum recovery affects all members in all partitions, so a loss must not add state for each
/// such pair. The group numbers its losses instead. A partition stores the number of its last loss,
/// and a member stores the group's count when it joins. Only later losses affect the member.
///
/// A verification leaves a *proof*: one bit, which is kept in memory if the budget admits it. A
/// member whose proof is missing is verified again.
///
/// Not thread-safe.
final class MemberHistories {

    /// The loss count of a member that may have received records at any earlier time.
    static final long UNKNOWN = -1;

    /// The history of one member id. The membership and the Kafka sessions share it, because a
    /// consumer can acknowledge records after it has left. Their charges cover its fixed size.
    final class History {
        private final String memberId;
        private long lossesAtJoin;
        private int references;

        /// One bit for each proof index.
        private BitSet proofs = new BitSet(0);

        /// Kept even if the budget is used up, so that each verification lets the member advance.
        private int latestProof = -1;

        private History(String memberId, long lossesAtJoin) {
            this.memberId = memberId;
            this.lossesAtJoin = lossesAtJoin;
        }

        long lossesAtJoin() {
            return lossesAtJoin;
        }

        /// Returns whether the member is known to have joined before the group's last loss.
        boolean precedesLastLoss() {
            return lossesAtJoin != UNKNOWN && lossesAtJoin < lossCount;
        }

        boolean hasProof(int index) {
            return index == latestProof || proofs.get(index);
        }

        void addProof(int index) {
            latestProof = index;
            // Copied, because a set that grows has spare capacity, which is not charged.
            var next = new BitSet(Math.max(proofs.length(), index + 1));
            next.or(proofs);
            next.set(index);
            long growthBytes = ShareSizes.ofProofs(next.length()) - proofBytes();
            if (growthBytes == 0 || host.admitsPartition(growthBytes)) {
                proofs = next;
                host.chargeState(growthBytes);
            }
        }

        void release() {
            references--;
            if (references == 0) {
                byMemberId.remove(memberId);
                host.chargeState(-ShareSizes.ofText(memberId) - proofBytes());
            }
        }

        private long proofBytes() {
            return ShareSizes.ofProofs(proofs.length());
        }
    }

    private final ShareGroupHost host;
    private final Map<String, History> byMemberId = new TreeMap<>();
    private Runnable lossListener = () -> {};
    private long lossCount;
    private int proofIndexCount;

    MemberHistories(ShareGroupHost host) {
        this.host = host;
    }

    /// Returns a member's history, which the caller must [release][History#release].
    ///
    /// @param lossesAtJoin applies only if the member has no history yet
    History retain(String memberId, long lossesAtJoin) {
        var history = byMemberId.computeIfAbsent(memberId, id -> new History(id, lossesAtJoin));
        if (history.references == 0) {
            host.chargeState(ShareSizes.ofText(memberId));
        }
        history.references++;
        return history;
    }

    /// Sets the action that runs before each loss is counted.
    void setLossListener(Runnable listener) {
        lossListener = listener;
    }

    /// Makes all histories unknown. Called before a partition's last loss is discarded, because the
    /// sessions of former members can outlive it.
    void invalidateAll() {
        byMemberId.values().forEach(history -> history.lossesAtJoin = UNKNOWN);
    }

    long lossCount() {
        return lossCount;
    }

    /// Ensures that later losses get higher numbers than one that a member or partition has stored.
    void restoreLossCount(long stored) {
        lossCount = Math.max(lossCount, stored);
    }

    /// Counts a loss, and returns its number.
    long nextLoss() {
        lossListener.run();
        return ++lossCount;
    }

    /// Returns an index for which no member has a proof.
    int nextProofIndex() {
        return proofIndexCount++;
    }
}
