// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.IsrMember;
import dev.weir.replica.core.partition.AlterIsrOutcome;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/// Tracks and retries the ISR changes that a leader has proposed to the controller and whose
/// outcome is not yet certain.
///
/// A proposal stays pending until a metadata image or a response shows a higher partition epoch
/// than the one in the proposal. A rejection or timeout proves nothing, because a duplicate of the
/// request may still be in flight (KIP-497, and the maximal ISR of Kafka's TLA+ specification).
///
/// Not thread-safe: owned by [LeaderState].
final class IsrProposalTracker {

    /// How long to wait for a response before resending the proposal.
    static final long RETRY_MS = 500;

    /// On an overloaded node, each retry waits longer by this multiple of the timeout extension.
    /// The retries of many partitions would otherwise keep the controller from responding to any.
    static final int EXTENSION_FACTOR = 2;

    private final ReplicaContext context;

    /// The proposal that is resent until the partition epoch increases.
    private ReplicaEffect.@Nullable ProposeIsr current;

    /// All members proposed since the partition epoch last increased.
    private final TreeSet<Integer> pendingMembers = new TreeSet<>();

    private long sendAtMs;

    IsrProposalTracker(ReplicaContext context) {
        this.context = context;
    }

    boolean isPending() {
        return current != null;
    }

    /// Returns the union of the committed ISR and all pending proposals, which is every replica
    /// that may be in the ISR by now.
    Collection<Integer> maximalIsr() {
        if (pendingMembers.isEmpty()) {
            return context.committed().isr();
        }
        var members = new TreeSet<>(context.committed().isr());
        members.addAll(pendingMembers);
        return members;
    }

    /// Sends a new ISR proposal.
    ///
    /// @param isr the members with their current incarnations, which retries keep unchanged
    void propose(List<IsrMember> isr) {
        replace(isr);
        send();
    }

    private void replace(List<IsrMember> isr) {
        isr.forEach(member -> pendingMembers.add(member.nodeId()));
        current =
                new ReplicaEffect.ProposeIsr(
                        context.nextProposalNumber(),
                        context.committed().leaderEpoch(),
                        context.committed().partitionEpoch(),
                        isr);
    }

    private void send() {
        if (current != null) {
            sendAtMs = context.nowMs() + RETRY_MS;
            context.emit(current);
        }
    }

    /// Discards the pending proposals if the partition epoch has increased, since they can no
    /// longer be committed.
    void onPartitionEpoch() {
        if (current != null && context.committed().partitionEpoch() > current.partitionEpoch()) {
            current = null;
            pendingMembers.clear();
        }
    }

    /// Handles a rejected proposal, which stays pending. If a member was ineligible, no retry can
    /// succeed, so the proposal is replaced with the committed ISR. Committing that increases the
    /// partition epoch and so resolves all pending proposals. The replacement is sent on a later
    /// tick, to avoid flooding a controller that keeps rejecting.
    ///
    /// @return `true` if the current proposal was rejected because of an ineligible member
    boolean onRejected(
            long proposalNumber, AlterIsrOutcome.Rejected rejected, List<IsrMember> committedIsr) {
        if (current == null || current.proposalNumber() != proposalNumber) {
            return false;
        }
        if (rejected.ineligible()) {
            replace(committedIsr);
        }
        return rejected.ineligible();
    }

    /// Schedules a proposal with an unknown outcome to be resent on the next tick.
    void onUnknown(long proposalNumber) {
        if (current != null && current.proposalNumber() == proposalNumber) {
            sendAtMs = context.nowMs();
        }
    }

    void onTick() {
        if (context.nowMs() >= sendAtMs + EXTENSION_FACTOR * context.timeoutExtensionMs()) {
            send();
        }
    }
}
