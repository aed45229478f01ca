// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.ReplicaDirectoryChanged;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;

/// What the controller decides by itself: fencing, unfencing, and partitions that follow from it.
///
/// One call gives at most one batch; the controller calls until nothing is left. Every prefix of
/// the batches is a state from which the next call goes on, so another controller can take over in
/// between.
final class ControllerMaintenance {

    /// Records of one batch: far from [dev.weir.metadata.record.MetadataBatch#MAX_BYTES] at 60
    /// bytes each.
    static final int MAX_RECORDS = 4_000;

    private ControllerMaintenance() {}

    /// The next batch of upkeep.
    ///
    /// Sessions that ended together are all ended first; partitions are judged on what remains.
    ///
    /// @param context its streams are without those that ended
    /// @param expired brokers whose session ended
    /// @param confirmed partitions whose leader was heard, so that no member has to recover any
    ///   more
    /// @return empty if nothing is left to do
    static List<MetadataRecord> nextBatch(
            DecisionContext context,
            SortedSet<Integer> expired,
            SortedSet<TopicIdPartition> confirmed) {
        var records = new ArrayList<MetadataRecord>();
        if (!context.image().features().containsKey(FeatureLevelSet.WEIR_VERSION)) {
            records.add(
                    new FeatureLevelSet(
                            FeatureLevelSet.WEIR_VERSION, FeatureLevelSet.WEIR_VERSION_LEVEL));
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
        records.addAll(reconcilePartitions(after, MAX_RECORDS - records.size()));
        var repaired = context.image().with(records);
        for (var id : confirmed) {
            var state = repaired.topics().partition(id).orElseThrow();
            if (records.size() < MAX_RECORDS && !state.recovering().isEmpty()) {
                var next =
                        PartitionTransitions.asSingleChange(
                                state, PartitionTransitions.withoutRecovering(state));
                records.add(PartitionChanged.to(id.topicId(), id.partition(), next));
            }
        }
        return records;
    }

    /// Changes that bring partitions in line with who is live, at most `max`.
    static List<MetadataRecord> reconcilePartitions(DecisionContext context, int max) {
        var records = new ArrayList<MetadataRecord>();
        for (var topic : context.image().topics().all()) {
            for (var partition = 0; partition < topic.partitions().size(); partition++) {
                if (records.size() >= max) {
                    return records;
                }
                var id = new TopicIdPartition(topic.topicId(), partition);
                PartitionLeaderElector.reconcile(id, topic.partitions().get(partition), context)
                        .map(next -> PartitionChanged.to(id.topicId(), id.partition(), next))
                        .ifPresent(records::add);
            }
        }
        return records;
    }

    /// The same for some partitions, of which nothing else changed.
    static List<MetadataRecord> reconcilePartitions(
            DecisionContext context, SortedSet<TopicIdPartition> partitions) {
        var records = new ArrayList<MetadataRecord>();
        for (var id : partitions) {
            context.image()
                    .topics()
                    .partition(id)
                    .flatMap(state -> PartitionLeaderElector.reconcile(id, state, context))
                    .map(next -> PartitionChanged.to(id.topicId(), id.partition(), next))
                    .ifPresent(records::add);
        }
        return records;
    }

    /// Replicas of a node whose directory is gone get another one before the node is unfenced; they
    /// left ISR and ELR when the node registered.
    private static List<MetadataRecord> directoryReassignments(
            int nodeId, DecisionContext context, int max) {
        var broker = context.image().brokers().broker(nodeId).orElseThrow();
        var directories = broker.registration().directories();
        var placer = new ReplicaPlacer(context.image(), List.of());
        var records = new ArrayList<MetadataRecord>();
        for (var topic : context.image().topics().all()) {
            for (var partition = 0; partition < topic.partitions().size(); partition++) {
                var state = topic.partitions().get(partition);
                if (records.size() < max
                        && state.replicas().contains(nodeId)
                        && !directories.contains(state.directoryOf(nodeId))) {
                    var directory = placer.leastUsedDirectory(broker);
                    placer.count(state.withDirectory(nodeId, directory));
                    records.add(
                            new ReplicaDirectoryChanged(
                                    topic.topicId(), partition, nodeId, directory));
                }
            }
        }
        return records;
    }
}
