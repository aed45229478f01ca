// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// Brings one partition in line with who is live: who leads, and who must leave the ISR (ADR 0011).
///
/// 1. Fenced members leave the ISR only while a member with a live stream stays in it; members that
///    announced their stop, or are slow, leave it while it keeps min.insync.replicas without them;
///    members whose disks are full leave it while another one can lead.
/// 2. A leader that is gone is followed by a live ISR member.
/// 3. Without one, a live ELR member leads, becomes the ISR, and the old ISR goes to the ELR,
///    unless the minimum is 1.
/// 4. Without that either, both stay as they are; the first member to return leads.
/// 5. When ISR and ELR are both empty, the longest log of those that an unclean restart dropped
///    leads, once all of them are live.
final class PartitionLeaderElector {

    private PartitionLeaderElector() {}

    /// The state that the partition should have.
    ///
    /// @return empty if it has it
    static Optional<PartitionState> reconcile(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        var next = targetState(id, partition, context);
        var isSame =
                next.leader().equals(partition.leader())
                        && next.leaderEpoch() == partition.leaderEpoch()
                        && next.isr().equals(partition.isr())
                        && next.elr().equals(partition.elr())
                        && next.recovering().equals(partition.recovering());
        return isSame
                ? Optional.empty()
                : Optional.of(PartitionTransitions.asSingleChange(partition, next));
    }

    /// As [#reconcile], but without counting epochs as one change.
    static PartitionState targetState(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        var liveIsr = live(id, partition, partition.isr(), context);
        if (!liveIsr.isEmpty()) {
            var min = context.minInsyncReplicas(id.topicId(), partition);
            var next = clearElrIfMinIsrMet(shrinkIsr(id, partition, context, min), min);
            return withLiveLeader(id, partition, next, liveIsr, context);
        }
        if (hasAvailableLeader(id, partition, context)) {
            return partition;
        }
        var liveElr = live(id, partition, partition.elr(), context);
        if (!liveElr.isEmpty()) {
            var min = context.minInsyncReplicas(id.topicId(), partition);
            return PartitionTransitions.electFromElr(
                    withoutFailed(id, partition, context),
                    bestCandidate(id, liveElr, context),
                    min);
        }
        if (partition.isr().isEmpty() && partition.elr().isEmpty()) {
            var longest = replicaWithLongestLog(id, partition, context);
            if (longest.isPresent()) {
                return PartitionTransitions.electUnclean(partition, longest.getAsInt());
            }
        }
        return partition.leader().isPresent()
                ? PartitionTransitions.withLeader(partition, OptionalInt.empty())
                : partition;
    }

    /// Takes those whose directory failed or whose log is lost from ISR and ELR, because what they
    /// will hold when it is restored is not certain. Only where another member leads: it may be the
    /// last hope.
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

    /// An ISR that is large enough needs no ELR, and a leader commits nothing while there is one.
    private static PartitionState clearElrIfMinIsrMet(
            PartitionState partition, int minInsyncReplicas) {
        return partition.elr().isEmpty() || partition.isr().size() < minInsyncReplicas
                ? partition
                : PartitionTransitions.withoutElr(partition);
    }

    /// Takes the gone members from the ISR.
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

    /// A member whose disk is full leaves while another one can go on: every produce would wait for
    /// it until it counts as too far behind.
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

    /// Members about to stop leave while enough others stay: otherwise every produce would wait for
    /// a process that has ended until its session is over.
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
        // A stuck or stopping leader hands over only to a member that is neither.
        return liveIsr.stream()
                .filter(node -> context.isFitToLead(id, node))
                .findFirst()
                .map(node -> PartitionTransitions.withLeader(next, OptionalInt.of(node)))
                .orElse(next);
    }

    /// A leader whose stream is merely down is judged when its session ends, not before.
    private static boolean hasAvailableLeader(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        return partition.leader().isPresent()
                && !context.isUnavailable(id, partition, partition.leader().getAsInt());
    }

    private static List<Integer> live(
            TopicIdPartition id,
            PartitionState partition,
            List<Integer> nodes,
            DecisionContext context) {
        return nodes.stream().filter(node -> context.isLive(id, partition, node)).toList();
    }

    /// The first that is fit, in the order of the replicas; the first at all if none is.
    private static int bestCandidate(
            TopicIdPartition id, List<Integer> live, DecisionContext context) {
        return live.stream()
                .filter(node -> context.isFitToLead(id, node))
                .findFirst()
                .orElse(live.getFirst());
    }

    private static OptionalInt replicaWithLongestLog(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        var members = partition.recovering();
        if (members.isEmpty()
                || !members.stream().allMatch(n -> context.isLive(id, partition, n))) {
            return OptionalInt.empty();
        }
        if (members.size() == 1) {
            return OptionalInt.of(members.getFirst());
        }
        record Candidate(int node, ControllerCommand.LogEnd end) {}
        var candidates =
                members.stream()
                        .flatMap(n -> logEnd(id, n, context).map(e -> new Candidate(n, e)).stream())
                        .toList();
        if (candidates.size() < members.size()) {
            return OptionalInt.empty();
        }
        var longest =
                candidates.stream()
                        .max(
                                Comparator.comparingInt((Candidate c) -> c.end().lastEpoch())
                                        .thenComparingLong(c -> c.end().endOffset())
                                        .thenComparingInt(c -> -members.indexOf(c.node())));
        return OptionalInt.of(longest.orElseThrow().node());
    }

    private static Optional<ControllerCommand.LogEnd> logEnd(
            TopicIdPartition id, int node, DecisionContext context) {
        return context.image()
                .brokers()
                .broker(node)
                .flatMap(broker -> context.logEnds().logEndOf(id, node, broker.incarnation()));
    }
}
