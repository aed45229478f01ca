// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.ReplicaDirectoryChanged;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;

/// Computes the metadata changes that the controller makes without a command: fencing and unfencing
/// brokers, the leader and ISR changes that follow, the removal of decommissioned brokers, and more
/// replicas for internal topics.
///
/// Each call returns at most one batch, and the controller repeats the call until no work remains.
/// The work can resume after any batch, so a controller failover in between is safe.
final class ControllerMaintenance {

    /// The maximum number of records per decision. With an ordinary replication factor, they fit
    /// one batch; otherwise [ActiveController] divides them.
    static final int MAX_RECORDS = 4_000;

    /// Chooses the changes of leaders and ISRs that share a batch with the changes of brokers.
    interface Reconciler {
        /// Returns at most `max` records.
        List<MetadataRecord> reconcile(DecisionContext context, int max);
    }

    private ControllerMaintenance() {}

    /// Returns the next batch of maintenance records, or an empty list if no work remains.
    ///
    /// All expired brokers are fenced before any partition is evaluated, so elections consider only
    /// the remaining brokers.
    ///
    /// @param context the current state; its connected brokers exclude the expired ones
    /// @param expired the brokers whose session has ended
    /// @param confirmed the partitions whose leader has acknowledged its leadership, so that their
    ///   `recovering` list can be cleared
    static List<MetadataRecord> nextBatch(
            DecisionContext context,
            SortedSet<Integer> expired,
            SortedSet<TopicIdPartition> confirmed,
            Reconciler reconciler) {
        var records = new ArrayList<MetadataRecord>();
        if (!context.image().features().containsKey(FeatureLevelSet.WEIR_VERSION)) {
            records.add(
                    new FeatureLevelSet(
                            FeatureLevelSet.WEIR_VERSION, FeatureLevels.MAX_WEIR_VERSION_LEVEL));
        }
        for (var broker : context.image().brokers().all()) {
            var number = broker.registration().registrationNumber();
            if (!broker.isFenced() && expired.contains(broker.nodeId())) {
                records.add(new BrokerFenced(broker.nodeId(), number));
            }
            if (broker.isFenced() && context.connectedBrokers().contains(broker.nodeId())) {
                var reassignments =
                        directoryReassignments(
                                broker.nodeId(), context, MAX_RECORDS - records.size());
                records.addAll(reassignments);
                if (records.size() >= MAX_RECORDS) {
                    return records;
                }
                records.add(new BrokerUnfenced(broker.nodeId(), number));
            }
        }
        var after = context.with(context.image().with(records));
        records.addAll(reconciler.reconcile(after, MAX_RECORDS - records.size()));
        var repaired = confirmed.isEmpty() ? after.image() : context.image().with(records);
        for (var id : confirmed) {
            var state = repaired.topics().partition(id).orElseThrow();
            if (records.size() < MAX_RECORDS && !state.recovering().isEmpty()) {
                var next =
                        PartitionTransitions.asSingleChange(
                                state, PartitionTransitions.withoutRecovering(state));
                records.add(PartitionChanged.to(id.topicId(), id.partition(), next));
            }
        }
        if (records.isEmpty()) {
            records.addAll(UnregisterBrokerDecider.removeDecommissioned(context));
        }
        if (records.isEmpty()) {
            records.addAll(InternalTopicReplication.nextBatch(context));
        }
        return records;
    }

    /// Returns at most `max` records that update leaders and ISRs to match the live brokers.
    static List<MetadataRecord> reconcilePartitions(DecisionContext context, int max) {
        var candidates = new ReconciliationCandidates(context);
        return candidates.reconcile(candidates.findAll().iterator(), max);
    }

    /// Returns the records that update the leaders and ISRs of the given partitions only. For use
    /// when nothing else has changed.
    static List<MetadataRecord> reconcilePartitions(
            DecisionContext context, SortedSet<TopicIdPartition> partitions) {
        return new ReconciliationCandidates(context)
                .reconcile(partitions.iterator(), Integer.MAX_VALUE);
    }

    /// Returns records that assign a new log directory to replicas whose directory the node no
    /// longer has. They must precede unfencing. These replicas left the ISR and ELR when the node
    /// registered.
    private static List<MetadataRecord> directoryReassignments(
            int nodeId, DecisionContext context, int max) {
        var broker = context.image().brokers().broker(nodeId).orElseThrow();
        var directories = broker.registration().directories();
        var topics = context.image().topics();
        var records = new ArrayList<MetadataRecord>();
        var placer = new ReplicaPlacer(context.image(), List.of());
        for (var id :
                topics.findPartitions(
                        state ->
                                state.replicas().contains(nodeId)
                                        && !directories.contains(state.directoryOf(nodeId)))) {
            if (records.size() < max) {
                records.add(
                        new ReplicaDirectoryChanged(
                                id.topicId(),
                                id.partition(),
                                nodeId,
                                placer.assignDirectory(broker)));
            }
        }
        return records;
    }
}
