// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.ReassignmentConfig;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/// Decides the controller's next steps for the partition reassignments in progress (KIP-455, ADR
/// 0030). A reassignment has three steps:
///
/// 1. The new replicas are appended to the replica list. A node receives at most
///    [ReassignmentConfig#maxConcurrent] new replicas at a time.
/// 2. The new replicas catch up and join the ISR like any other follower. If the reassignment
///    instead reduces the partition to one of its existing replicas, that replica checks its log
///    for corruption; see [VerifiedReplicasDecider].
/// 3. One metadata record removes the replicas that are not in the target list, and sets the
///    replication factor. It also elects a leader from the target list if the current leader is
///    removed or the preferred leader changes.
///
/// An instance computes one batch of metadata records, and no state is kept between batches. The
/// only inputs are the metadata, the live brokers, and reports that brokers resend regularly. After
/// a failover, the new controller can therefore continue where the previous one stopped.
///
/// The price of keeping no state is that each batch visits all queued reassignments. With a queue
/// of about 20,000, `benchmarks/controller.sh` completed about 12 per second, however small the
/// partitions were.
///
/// Removing a replica raises the leader epoch, which ends all replication sessions. Otherwise, if
/// the replica were added again at once, the leader could admit it to the ISR on the basis of its
/// old log, which is about to be deleted.
///
/// The default of `min.insync.replicas` follows the stored replication factor, and not the current
/// number of replicas. A temporary fourth replica would otherwise raise the default from 2 to 3.
final class ReassignmentScheduler {

    private final DecisionContext context;
    private final int maxIncomingPerNode;

    /// The number of new replicas that are catching up, by node id.
    private final TreeMap<Integer, Integer> incoming = new TreeMap<>();

    private final ReplicaPlacer placer;

    private ReassignmentScheduler(DecisionContext context) {
        this.context = context;
        maxIncomingPerNode = ReassignmentConfig.maxConcurrent(context.image().configs());
        placer = new ReplicaPlacer(context.image(), List.of());
    }

    /// Returns the next batch of reassignment steps, or an empty list if all reassignments are
    /// waiting.
    static List<MetadataRecord> nextBatch(DecisionContext context) {
        return new ReassignmentScheduler(context).schedule();
    }

    private List<MetadataRecord> schedule() {
        var topics = context.image().topics();
        var states = new ArrayDeque<PartitionState>(topics.reassigning().size());
        for (var id : topics.reassigning()) {
            states.add(topics.partition(id).orElseThrow());
            countIncoming(id, states.getLast());
        }
        var records = new ArrayList<MetadataRecord>();
        for (var id : topics.reassigning()) {
            if (records.size() >= ControllerCommand.AlterReassignments.MAX_PARTITIONS) {
                break;
            }
            var state = states.remove();
            if (waitsForBusyNode(state)) {
                continue;
            }
            var next = startIfPossible(id, advance(id, state, context));
            if (!next.equals(state)) {
                records.add(
                        new ReplicasChanged(
                                id.topicId(),
                                id.partition(),
                                PartitionTransitions.asSingleChange(state, next)));
            }
        }
        return records;
    }

    /// Recognizes most of a long queue without computing its stages.
    private boolean waitsForBusyNode(PartitionState state) {
        if (state.addedReplicas().isEmpty()) {
            for (var node : state.targetReplicas()) {
                if (!state.replicas().contains(node) && isBusy(node)) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean isBusy(int nodeId) {
        return incoming.getOrDefault(nodeId, 0) >= maxIncomingPerNode;
    }

    /// A partition without a leader, or with a corrupt one, cannot be copied, so it must not hold
    /// up the others.
    private void countIncoming(TopicIdPartition id, PartitionState state) {
        if (state.leader().isEmpty() || context.isCorrupt(id, state.leader().getAsInt())) {
            return;
        }
        for (var node : state.addedReplicas()) {
            if (!state.isr().contains(node)) {
                incoming.merge(node, 1, Integer::sum);
            }
        }
    }

    private PartitionState startIfPossible(TopicIdPartition id, PartitionState state) {
        if (!state.isReassigning()
                || !(stage(id, state, context) instanceof ReassignmentStage.Queued(var nodes))
                || nodes.stream().anyMatch(this::isBusy)) {
            return state;
        }
        var next = state;
        for (var node : nodes) {
            var broker = context.image().brokers().broker(node).orElseThrow();
            next =
                    PartitionTransitions.withAddedReplica(
                            next, node, placer.assignDirectory(broker));
            incoming.merge(node, 1, Integer::sum);
        }
        return next;
    }

    /// Takes the steps that need no scheduling: removes the added replicas of a replaced target,
    /// and completes the reassignment if it is ready. Does not raise the partition epoch.
    static PartitionState advance(
            TopicIdPartition id, PartitionState state, DecisionContext context) {
        return advance(id, state, context, context.settings().verifiesRemainingReplica());
    }

    /// Like [#advance], for a partition whose only target replica has verified its log.
    static PartitionState advanceVerified(
            TopicIdPartition id, PartitionState state, DecisionContext context) {
        return advance(id, state, context, false);
    }

    private static PartitionState advance(
            TopicIdPartition id,
            PartitionState state,
            DecisionContext context,
            boolean awaitsVerification) {
        var next = withoutAbandonedReplicas(state);
        var stage = stage(id, next, context);
        boolean isReady =
                stage instanceof ReassignmentStage.Ready
                        || (stage instanceof ReassignmentStage.Verifying && !awaitsVerification);
        if (isReady && !removesLastIntactReplica(id, next, context)) {
            next = complete(id, next, context);
        }
        // A later reassignment may add a removed node again. The new leader epoch keeps the leader
        // from attributing the progress of the deleted log to the new one.
        var removesReplicas = next.replicas().size() < state.replicas().size();
        return removesReplicas && next.leaderEpoch() == state.leaderEpoch()
                ? PartitionTransitions.withLeader(next, next.leader())
                : next;
    }

    /// Returns whether completion would keep only corrupt in-sync replicas and delete another,
    /// which can happen when the replication factor is lowered. That replica may have the only
    /// intact copy of their corrupt records, even if it is out of sync or corrupt elsewhere.
    private static boolean removesLastIntactReplica(
            TopicIdPartition id, PartitionState state, DecisionContext context) {
        return !state.targetReplicas().containsAll(state.replicas())
                && state.isr().stream()
                        .filter(state.targetReplicas()::contains)
                        .allMatch(node -> context.isCorrupt(id, node));
    }

    /// Returns whether elections rely on the replica to have all committed records.
    static boolean mayHaveCommittedRecords(PartitionState state, int nodeId) {
        return state.isr().contains(nodeId)
                || state.elr().contains(nodeId)
                || state.recovering().contains(nodeId);
    }

    private static PartitionState withoutAbandonedReplicas(PartitionState state) {
        var abandoned =
                state.addedReplicas().stream()
                        .filter(node -> !state.targetReplicas().contains(node))
                        .filter(node -> !mayHaveCommittedRecords(state, node))
                        .toList();
        if (abandoned.isEmpty()) {
            return state;
        }
        var kept = state.replicas().stream().filter(node -> !abandoned.contains(node)).toList();
        return PartitionTransitions.withOnlyReplicas(state, kept, state.replicationFactor());
    }

    private static PartitionState complete(
            TopicIdPartition id, PartitionState state, DecisionContext context) {
        var target = state.targetReplicas();
        var next =
                PartitionTransitions.withOnlyReplicas(state, target, target.size()).toBuilder()
                        .targetReplicas(List.of())
                        .build();
        if (next.isr().size() >= context.minInsyncReplicas(id.topicId(), next)) {
            next = PartitionTransitions.withoutElr(next);
        }
        var elected =
                changesPreferredLeader(state) && isAvailable(id, state, target.getFirst(), context)
                        ? RequestedElection.preferred(id, next, context)
                        : Optional.<PartitionState>empty();
        if (elected.isPresent()) {
            return elected.get();
        }
        if (next.leader().equals(state.leader())) {
            return next;
        }
        var candidates =
                next.isr().stream().filter(node -> isAvailable(id, state, node, context)).toList();
        return PartitionTransitions.withLeader(
                next,
                OptionalInt.of(PartitionLeaderElector.bestCandidate(id, candidates, context)));
    }

    /// Returns whether the reassignment adds a replica and names another preferred leader. Without
    /// an election, a new node would lead nothing until the next periodic check. A mere reordering
    /// leaves the leader in place, as in Kafka.
    private static boolean changesPreferredLeader(PartitionState state) {
        return !state.originalReplicas().containsAll(state.targetReplicas())
                && !state.targetReplicas().getFirst().equals(state.replicas().getFirst());
    }

    private static ReassignmentStage stage(
            TopicIdPartition id, PartitionState state, DecisionContext context) {
        var stage =
                ReassignmentStage.of(
                        context.image(), id, state, node -> isAvailable(id, state, node, context));
        return stage instanceof ReassignmentStage.TooFewInSync(int inSync, int required)
                        && inSync > 0
                        && inSync + countFullInElr(id, state, context) >= required
                ? new ReassignmentStage.Ready()
                : stage;
    }

    /// Counts the live target replicas that have all committed records, but cannot rejoin the ISR
    /// because their disks are full. They count as in sync, since only completed reassignments may
    /// free those disks. A partition with an ELR commits nothing, so they miss no records.
    private static long countFullInElr(
            TopicIdPartition id, PartitionState state, DecisionContext context) {
        return state.elr().stream()
                .filter(state.targetReplicas()::contains)
                .filter(node -> context.isFull(id, node) && context.isLive(id, state, node))
                .count();
    }

    private static boolean isAvailable(
            TopicIdPartition id, PartitionState state, int nodeId, DecisionContext context) {
        var isActive =
                context.connectedBrokers().contains(nodeId)
                        && context.image()
                                .brokers()
                                .broker(nodeId)
                                .filter(DecisionContext::isActive)
                                .isPresent();
        // A replica on a full disk cannot rejoin the ISR. Waiting for it could deadlock with the
        // reassignments that would free its disk.
        var cannotRejoin = context.isFull(id, nodeId) && !state.isr().contains(nodeId);
        return isActive
                && !cannotRejoin
                && (!state.replicas().contains(nodeId) || context.isLive(id, state, nodeId));
    }
}
