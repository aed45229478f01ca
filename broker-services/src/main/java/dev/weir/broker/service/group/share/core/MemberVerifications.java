// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;

/// Remembers in which partitions each member of a share group has been
/// [verified][UnverifiedMembers] since their last loss of records.
///
/// A verification leaves a *proof*: one bit, which is kept in memory if the budget admits it. A
/// member whose proof is missing is verified again.
///
/// Not thread-safe.
final class MemberVerifications {

    /// The proofs of one member id. The membership and the Kafka sessions share them, because a
    /// consumer can acknowledge records after it has left. Their charges cover the fixed size.
    final class Proofs {
        private final String memberId;
        private int references;

        /// One bit for each proof index.
        private BitSet bits = new BitSet(0);

        /// Kept even if the budget is used up, so that each verification lets the member advance.
        private int latestProof = -1;

        private Proofs(String memberId) {
            this.memberId = memberId;
        }

        boolean contains(int index) {
            return index == latestProof || bits.get(index);
        }

        void add(int index) {
            latestProof = index;
            // Copied, because a set that grows has spare capacity, which is not charged.
            var next = new BitSet(Math.max(bits.length(), index + 1));
            next.or(bits);
            next.set(index);
            long growthBytes = ShareSizes.ofProofs(next.length()) - proofBytes();
            if (growthBytes == 0 || host.admitsPartition(growthBytes)) {
                bits = next;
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
            return ShareSizes.ofProofs(bits.length());
        }
    }

    private final ShareGroupHost host;
    private final Map<String, Proofs> byMemberId = new TreeMap<>();
    private int proofIndexCount;

    MemberVerifications(ShareGroupHost host) {
        this.host = host;
    }

    /// Returns a member's proofs, which the caller must [release][Proofs#release].
    Proofs retain(String memberId) {
        var proofs = byMemberId.computeIfAbsent(memberId, Proofs::new);
        if (proofs.references == 0) {
            host.chargeState(ShareSizes.ofText(memberId));
        }
        proofs.references++;
        return proofs;
    }

    /// Returns an index for which no member has a proof.
    int nextProofIndex() {
        return proofIndexCount++;
    }
}
