// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.config.LeaderBalanceConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Periodically moves partition leadership back to the preferred replicas, like Kafka's automatic
/// leader rebalancing. Without it, a restarted broker would never lead again.
///
/// A broker regains its leaderships once other brokers lead more than a configured percentage of
/// the partitions for which it is preferred. Brokers that are unfit, shutting down or drained are
/// skipped, and so are partitions that are being reassigned. Owned by the controller.
final class PreferredLeaderBalancer {

    private long lastCheckMs;

    /// Schedules the first check one interval from now, to give all brokers time to reconnect.
    void start(long nowMs) {
        lastCheckMs = nowMs;
    }

    /// Returns whether a check is due, so that the caller can avoid building a context.
    boolean isDue(ClusterImage image, long nowMs) {
        return nowMs - lastCheckMs >= LeaderBalanceConfig.imbalanceCheckMs(image.configs());
    }

    /// Returns at most one batch of leader changes if a check is due. Any remainder is handled on
    /// the next tick.
    List<MetadataRecord> tick(DecisionContext context, long nowMs) {
        if (!isDue(context.image(), nowMs)) {
            return List.of();
        }
        var records = leadershipTransfers(context);
        if (records.size() < ControllerMaintenance.MAX_RECORDS) {
            lastCheckMs = nowMs;
        }
        return records;
    }

    private static List<MetadataRecord> leadershipTransfers(DecisionContext context) {
        var imbalanced = imbalancedBrokers(context);
        if (imbalanced.isEmpty()) {
            return List.of();
        }
        var records = new ArrayList<MetadataRecord>();
        var topics = context.image().topics();
        var candidates =
                topics.findPartitions(
                        state ->
                                imbalanced.contains(state.replicas().getFirst())
                                        && !state.isReassigning());
        for (var id : candidates) {
            if (records.size() < ControllerMaintenance.MAX_RECORDS) {
                var state = topics.partition(id).orElseThrow();
                RequestedElection.preferred(id, state, context)
                        .map(next -> PartitionTransitions.asSingleChange(state, next))
                        .map(next -> PartitionChanged.to(id.topicId(), id.partition(), next))
                        .ifPresent(records::add);
            }
        }
        return records;
    }

    /// Returns the brokers whose leader imbalance exceeds the configured percentage.
    private static SortedSet<Integer> imbalancedBrokers(DecisionContext context) {
        var topics = context.image().topics();
        var preferred = new TreeMap<>(topics.counts().preferredLeaders().byKey());
        // That total counts reassignments as complete.
        for (var id : topics.reassigning()) {
            var state = topics.partition(id).orElseThrow();
            preferred.merge(state.finalReplicas().getFirst(), -1L, Long::sum);
            preferred.merge(state.replicas().getFirst(), 1L, Long::sum);
        }
        var percent = LeaderBalanceConfig.imbalancePercent(context.image().configs());
        var imbalanced = new TreeSet<Integer>();
        preferred.forEach(
                (nodeId, count) -> {
                    var moved = topics.counts().displacedLeaders().of(nodeId);
                    if (100L * moved > percent * count) {
                        imbalanced.add(nodeId);
                    }
                });
        return imbalanced;
    }
}
