// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/// Selects the partitions that may need a new leader or ISR, so that the controller does not have
/// to run the much more expensive [PartitionLeaderElector#reconcile] on all of them. A partition is
/// selected if one of these conditions holds:
///
/// - It has no leader, or has candidates for leader outside its ISR ([PartitionState#isDegraded]).
/// - A fault has been reported for one of its replicas.
/// - A member of its ISR is on a broker that is not active, or that has a failed data directory.
/// - Its leader is on a broker that should not lead, such as one that is leaving the cluster.
///
/// The last two conditions require a scan of all partitions. The metadata image counts each
/// broker's in-sync replicas and leaders, and the scan is skipped if these counts show that no
/// partition can match. An instance is valid for one [DecisionContext], and is not thread-safe.
final class ReconciliationCandidates {
    private final DecisionContext context;
    private final SortedSet<Integer> impairedMembers = new TreeSet<>();
    private final SortedSet<Integer> ineligibleLeaders = new TreeSet<>();
    private long maxCount;

    ReconciliationCandidates(DecisionContext context) {
        this.context = context;
        var topics = context.image().topics();
        maxCount = topics.degraded().size() + context.faults().count();
        for (var entry : topics.counts().inSync().byKey().entrySet()) {
            int nodeId = entry.getKey();
            var broker = context.image().brokers().broker(nodeId).orElse(null);
            long leaderships = topics.counts().leaders().of(nodeId);
            if (broker == null
                    || !DecisionContext.isActive(broker)
                    || !broker.failedDirectories().isEmpty()) {
                impairedMembers.add(nodeId);
                maxCount += entry.getValue();
            } else if (leaderships > 0 && !context.isFitToLead(nodeId)) {
                ineligibleLeaders.add(nodeId);
                maxCount += leaderships;
            }
        }
    }

    /// Returns an upper bound for the number of candidates that exist.
    long maxCount() {
        return Math.min(maxCount, context.image().topics().partitionCount());
    }

    /// Returns the ISR members whose broker is inactive or has a failed directory.
    SortedSet<Integer> impairedMembers() {
        return new TreeSet<>(impairedMembers);
    }

    /// Returns all candidates, and possibly some deleted partitions.
    SortedSet<TopicIdPartition> findAll() {
        var topics = context.image().topics();
        var found = context.faults().partitions();
        found.addAll(topics.degraded());
        if (!impairedMembers.isEmpty() || !ineligibleLeaders.isEmpty()) {
            found.addAll(topics.findPartitions(this::hasImpairedBroker));
        }
        return found;
    }

    /// Returns the record that updates a partition's leader and ISR, if it exists and needs one.
    Optional<MetadataRecord> reconcile(TopicIdPartition id) {
        var state = context.image().topics().partition(id).orElse(null);
        return state != null
                        && (state.isDegraded() || hasImpairedBroker(state) || hasFault(id, state))
                ? PartitionLeaderElector.reconcile(id, state, context)
                        .map(next -> PartitionChanged.to(id.topicId(), id.partition(), next))
                : Optional.empty();
    }

    /// Returns at most `max` records for the given partitions, which must be distinct. Does not
    /// advance the iterator further than that needs.
    List<MetadataRecord> reconcile(Iterator<TopicIdPartition> partitions, int max) {
        var records = new ArrayList<MetadataRecord>();
        while (records.size() < max && partitions.hasNext()) {
            reconcile(partitions.next()).ifPresent(records::add);
        }
        return records;
    }

    /// Returns whether the partition has no leader, or one whose broker may have failed.
    boolean mayLackLeader(PartitionState state) {
        return state.leader().isEmpty() || impairedMembers.contains(state.leader().getAsInt());
    }

    private boolean hasImpairedBroker(PartitionState state) {
        for (var node : state.isr()) {
            if (impairedMembers.contains(node)
                    || (ineligibleLeaders.contains(node) && state.isLedBy(node))) {
                return true;
            }
        }
        return false;
    }

    private boolean hasFault(TopicIdPartition id, PartitionState state) {
        for (int node : state.isr()) {
            if (context.faults().isReported(id, node)) {
                return true;
            }
        }
        return false;
    }
}
