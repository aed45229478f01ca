// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// Computes a partition's leader and ISR from the set of live brokers (ADR 0011).
///
/// 1. Fenced members leave the ISR only if a live member remains in it. Members that are shutting
///    down or slow leave only if the ISR keeps `min.insync.replicas` members. Members with a full
///    disk leave only if another member can lead.
/// 2. An unavailable leader is replaced by a live ISR member.
/// 3. If there is none, a live ELR member without a torn tail becomes the leader and the only ISR
///    member. The old ISR moves to the ELR, unless `min.insync.replicas` is 1.
/// 4. If there is none either, no live replica is known to be complete, and [LogComparison]
///    decides. Until it can, the ISR and ELR stay unchanged, and the first member to return becomes
///    the leader.
///
/// If a controller fails partway through changing many partitions, its successor finishes the work
/// by computing all their states again. This is harmless for the partitions that were already
/// changed.
///
/// While the ELR has members, a leader commits no new record. An ELR member would lack that record,
/// and could still be elected.
final class PartitionLeaderElector {

    private PartitionLeaderElector() {}

    /// Returns the state that the partition should change to, or empty if no change is needed.
    static Optional<PartitionState> reconcile(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        var next = targetState(id, partition, context);
        var isSame =
                next.leader().equals(partition.leader())
                        && next.leaderEpoch() == partition.leaderEpoch()
                        && next.isr().equals(partition.isr())
                        && next.elr().equals(partition.elr())
                        && next.tornTails().equals(partition.tornTails())
                        && next.recovering().equals(partition.recovering());
        return isSame
                ? Optional.empty()
                : Optional.of(PartitionTransitions.asSingleChange(partition, next));
    }

    /// Returns the state that the partition should have. Unlike [#reconcile], does not adjust the
    /// epochs to form a single change.
    static PartitionState targetState(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        var before = withReportedTornTails(id, partition, context);
        var next = elect(id, before, context);
        return next.leader().isPresent() && mayHaveRestarted(before, next.leader().getAsInt())
                ? PartitionTransitions.markEpochReopened(next)
                : next;
    }

    /// Returns whether a replica that is about to lead may have restarted since it was last in
    /// sync. A restart takes a member out of the ISR, except for the only member, which merely
    /// loses its leadership; see [RegisterBrokerDecider].
    private static boolean mayHaveRestarted(PartitionState partition, int nodeId) {
        boolean isOnlyMember = partition.isr().size() + partition.elr().size() == 1;
        return !partition.isr().contains(nodeId) || (isOnlyMember && !partition.isLedBy(nodeId));
    }

    private static PartitionState withReportedTornTails(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        var next = partition;
        for (int node : partition.replicas()) {
            if (context.reportsTornTail(id, node) && next.mustRecordTornTail(node)) {
                if (next.isLedBy(node)) {
                    next = PartitionTransitions.withLeader(next, OptionalInt.empty());
                }
                next = PartitionTransitions.markTornTail(next, node);
            }
        }
        return next;
    }

    private static PartitionState elect(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        if (partition.replicas().size() == 1 && partition.isr().size() == 1) {
            return electSoleReplica(id, partition, context);
        }
        var liveIsr = live(id, partition, partition.isr(), context);
        if (!liveIsr.isEmpty()) {
            var min = context.minInsyncReplicas(id.topicId(), partition);
            var next = clearElrIfMinIsrMet(shrinkIsr(id, partition, context, min), min);
            return withLiveLeader(id, partition, next, liveIsr, context);
        }
        if (hasAvailableLeader(id, partition, context)) {
            return partition;
        }
        var liveElr =
                live(id, partition, partition.elr(), context).stream()
                        .filter(node -> !partition.tornTails().contains(node))
                        .toList();
        if (!liveElr.isEmpty()) {
            var min = context.minInsyncReplicas(id.topicId(), partition);
            return PartitionTransitions.electFromElr(
                    withoutFailed(id, partition, context),
                    bestCandidate(id, liveElr, context),
                    min);
        }
        var compared = LogComparison.electIfConclusive(id, partition, context);
        if (compared.isPresent()) {
            return compared.get();
        }
        return partition.leader().isPresent()
                ? PartitionTransitions.withLeader(partition, OptionalInt.empty())
                : partition;
    }

    /// Gives the result of the general rules at a fraction of their cost. A single node applies
    /// them twice to each of its partitions before it can serve.
    private static PartitionState electSoleReplica(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        int node = partition.isr().getFirst();
        if (partition.leader().isPresent()) {
            return context.isUnavailable(id, partition, node)
                    ? PartitionTransitions.withLeader(partition, OptionalInt.empty())
                    : partition;
        }
        return context.isLive(id, partition, node)
                ? PartitionTransitions.withLeader(partition, OptionalInt.of(node))
                : partition;
    }

    /// Removes replicas with a failed directory or a lost log from the ISR and ELR, because their
    /// contents after a restore are uncertain. Call it only if another member can lead; otherwise
    /// such a replica may be the last copy.
    private static PartitionState withoutFailed(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        var next = partition;
        for (var node : partition.replicas()) {
            if (context.hasFailedDirectory(partition, node) || context.hasLostLog(id, node)) {
                next = PartitionTransitions.withoutReplica(next, node);
            }
        }
        return next;
    }

    /// Clears the ELR if the ISR has reached its minimum size. The ELR is then unnecessary, and a
    /// leader commits nothing while it is non-empty.
    private static PartitionState clearElrIfMinIsrMet(
            PartitionState partition, int minInsyncReplicas) {
        return partition.elr().isEmpty() || partition.isr().size() < minInsyncReplicas
                ? partition
                : PartitionTransitions.withoutElr(partition);
    }

    /// Removes failed, unavailable, full, slow and stopping members from the ISR, where permitted.
    private static PartitionState shrinkIsr(
            TopicIdPartition id,
            PartitionState partition,
            DecisionContext context,
            int minInsyncReplicas) {
        var next = withoutFailed(id, partition, context);
        var available =
                next.isr().stream()
                        .filter(node -> !context.isUnavailable(id, partition, node))
                        .toList();
        var writable = withoutFull(id, available, partition, context);
        var holding = withoutSlow(id, writable, partition, context, minInsyncReplicas);
        var staying = withoutStopping(id, holding, partition, context, minInsyncReplicas);
        return staying.equals(partition.isr())
                ? next
                : PartitionTransitions.withIsr(next, staying, minInsyncReplicas);
    }

    /// Removes members with a full disk if another member can lead. Otherwise every produce request
    /// would wait until they fall out of sync.
    private static List<Integer> withoutFull(
            TopicIdPartition id,
            List<Integer> members,
            PartitionState partition,
            DecisionContext context) {
        var rest = members.stream().filter(node -> !context.isFull(id, node)).toList();
        return anyCanLead(id, rest, partition, context) ? rest : members;
    }

    /// Removes slow members unless writes would then be rejected, which is worse than waiting.
    private static List<Integer> withoutSlow(
            TopicIdPartition id,
            List<Integer> members,
            PartitionState partition,
            DecisionContext context,
            int min) {
        var rest = members.stream().filter(node -> !context.isSlow(id, node)).toList();
        return rest.size() >= min && anyCanLead(id, rest, partition, context) ? rest : members;
    }

    private static boolean anyCanLead(
            TopicIdPartition id,
            List<Integer> members,
            PartitionState partition,
            DecisionContext context) {
        return members.stream()
                .anyMatch(n -> context.isLive(id, partition, n) && context.isFitToLead(id, n));
    }

    /// Removes members that are shutting down if enough others remain. Otherwise every produce
    /// request would wait for an exited process until its session ends.
    private static List<Integer> withoutStopping(
            TopicIdPartition id,
            List<Integer> members,
            PartitionState partition,
            DecisionContext context,
            int min) {
        var rest = members.stream().filter(node -> !context.isStopping(node)).toList();
        return rest.size() >= min && anyCanLead(id, rest, partition, context) ? rest : members;
    }

    private static PartitionState withLiveLeader(
            TopicIdPartition id,
            PartitionState before,
            PartitionState next,
            List<Integer> liveIsr,
            DecisionContext context) {
        if (next.leader().isEmpty()) {
            return PartitionTransitions.withLeader(
                    next, OptionalInt.of(bestCandidate(id, liveIsr, context)));
        }
        var leader = next.leader().getAsInt();
        if (context.isFitToLead(id, leader) || !context.isLive(id, before, leader)) {
            return next;
        }
        // An unfit or stopping leader is replaced only by a member that is fit to lead.
        return liveIsr.stream()
                .filter(node -> context.isFitToLead(id, node))
                .findFirst()
                .map(node -> PartitionTransitions.withLeader(next, OptionalInt.of(node)))
                .orElse(next);
    }

    /// Returns whether the partition has an available leader. A leader whose heartbeat stream has
    /// closed remains available until its session ends.
    private static boolean hasAvailableLeader(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        return partition.leader().isPresent()
                && !context.isUnavailable(id, partition, partition.leader().getAsInt());
    }

    static List<Integer> live(
            TopicIdPartition id,
            PartitionState partition,
            List<Integer> nodes,
            DecisionContext context) {
        return nodes.stream().filter(node -> context.isLive(id, partition, node)).toList();
    }

    /// Returns the first node in replica order that is fit to lead, or the first node if none is.
    static int bestCandidate(TopicIdPartition id, List<Integer> live, DecisionContext context) {
        return live.stream()
                .filter(node -> context.isFitToLead(id, node))
                .findFirst()
                .orElse(live.getFirst());
    }
}
