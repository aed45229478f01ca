// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerCommand.LogEnd.BY_LENGTH;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// Chooses the leader of a partition by comparing the replicas' logs, when no live replica is known
/// to have all committed records (KIP-966, ADR 0046).
///
/// The replica whose last batch has the highest leader epoch wins, and the highest offset breaks a
/// tie. This class also decides which replicas must report their logs before the election, and
/// whether the election is unclean, meaning that it may lose committed records. Stateless.
///
/// Until the comparison, a replica that may have lost records keeps every valid batch, because its
/// log may be the best one left.
///
/// A restarted replica that shows no sign of a loss can lead without this comparison. However, it
/// may have lost its last records without noticing, so it commits nothing until a follower has
/// compared logs with it. With `min.insync.replicas=1`, it commits without waiting for a follower.
///
/// A broker reports all its log end offsets for comparisons in one message. The maximum size of
/// that message limits a broker to an estimated 800,000 replicas (ADR 0053).
final class LogComparison {

    private LogComparison() {}

    /// Elects a leader if waiting for more replicas could not find a better one.
    ///
    /// - Two members with a torn tail have all committed records between them, unless both disks
    ///   have corrupted the same last record. The only member is compared with all `recovering`
    ///   replicas, and none of them may be missing. These elections are clean.
    /// - If the ISR and the ELR are empty, all `recovering` replicas must be live, and the election
    ///   is unclean.
    ///
    /// @return the new state, or empty while a replica or its report is missing
    static Optional<PartitionState> electIfConclusive(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        var torn = PartitionLeaderElector.live(id, partition, partition.tornTails(), context);
        var recovering =
                PartitionLeaderElector.live(id, partition, partition.recovering(), context);
        int memberCount = partition.isr().size() + partition.elr().size();
        boolean areAllLive =
                torn.size() == memberCount && recovering.equals(partition.recovering());
        if (!areAllLive && torn.size() < 2) {
            return Optional.empty();
        }
        if (memberCount == 0) {
            return longestLog(id, recovering, context)
                    .map(node -> PartitionTransitions.electUnclean(partition, node));
        }
        var candidates = new ArrayList<>(torn);
        candidates.addAll(recovering);
        int min = context.minInsyncReplicas(id.topicId(), partition);
        return longestLog(id, candidates, context)
                .map(node -> PartitionTransitions.electFromElr(partition, node, min));
    }

    /// Elects the longest log among the live replicas, without waiting for the others. The election
    /// is unclean.
    ///
    /// @return the new state, or empty if no replica is live or a report is missing
    static Optional<PartitionState> electAmongLive(
            TopicIdPartition id, PartitionState partition, DecisionContext context) {
        var live = PartitionLeaderElector.live(id, partition, partition.replicas(), context);
        return longestLog(id, live, context)
                .map(node -> PartitionTransitions.electUnclean(partition, node));
    }

    /// Returns the first candidate with the longest log, or empty until all have reported.
    private static Optional<Integer> longestLog(
            TopicIdPartition id, List<Integer> candidates, DecisionContext context) {
        if (candidates.size() <= 1) {
            return candidates.stream().findFirst();
        }
        var ends =
                candidates.stream()
                        .flatMap(node -> reportedEnd(id, node, context).stream())
                        .toList();
        return ends.size() < candidates.size()
                ? Optional.empty()
                : Optional.of(candidates.get(ends.indexOf(Collections.max(ends, BY_LENGTH))));
    }

    private static Optional<LogEnd> reportedEnd(
            TopicIdPartition id, int node, DecisionContext context) {
        return context.image()
                .brokers()
                .broker(node)
                .flatMap(broker -> context.logEnds().logEndOf(id, node, broker.incarnation()));
    }
}
