// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.config.TopicReplicationConfig.INTERNAL_REPLICATION_FACTOR;

import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Raises the replication factor of internal topics to three once three brokers are active.
/// Otherwise a cluster that began with one node would keep a single copy of all committed offsets.
///
/// While there are only two brokers, the replication factor is not raised. With two replicas,
/// `min.insync.replicas` would be 2, and the failure of either broker would stop all consumer
/// groups.
///
/// This class also lowers the replication factor of the topic that stores the audit log, when the
/// cluster shrinks. Nodes create this topic automatically, and an operator cannot delete it. A
/// broker could otherwise not be decommissioned if no other broker could take over its replica.
final class InternalTopicReplication {

    private InternalTopicReplication() {}

    /// Returns the records that start the reassignments of one internal topic, or an empty list if
    /// none is needed.
    static List<MetadataRecord> nextBatch(DecisionContext context) {
        var image = context.image();
        var active = context.usableBrokers().stream().filter(DecisionContext::isActive).toList();
        var shrunk = shrinkAuditTopic(image);
        if (!shrunk.isEmpty() || active.size() < INTERNAL_REPLICATION_FACTOR) {
            return shrunk;
        }
        return TopicNameValidator.internalNames().stream()
                .flatMap(name -> image.topics().topic(name).stream())
                .sorted(Comparator.comparing(TopicImage::topicId))
                .filter(
                        topic ->
                                topic.partitions().stream()
                                        .anyMatch(InternalTopicReplication::hasTooFewReplicas))
                .findFirst()
                .map(topic -> addReplicas(topic, active, image))
                .orElse(List.of());
    }

    /// Removes one replica from a leaving node if no other node could take it.
    private static List<MetadataRecord> shrinkAuditTopic(ClusterImage image) {
        var topic = image.topics().topic(TopicNameValidator.AUDIT_TOPIC).orElse(null);
        if (topic == null) {
            return List.of();
        }
        var state = topic.partitions().getFirst();
        var target = new ArrayList<>(state.finalReplicas());
        var leaving =
                target.stream()
                        .filter(node -> image.brokers().membership(node).isLeaving())
                        .findFirst();
        if (leaving.isEmpty()
                || target.size() <= Math.max(1, image.brokers().assignable().size())) {
            return List.of();
        }
        target.removeIf(leaving.get()::equals);
        return List.of(reassign(topic, 0, target));
    }

    private static MetadataRecord reassign(TopicImage topic, int partition, List<Integer> target) {
        var state = topic.partitions().get(partition);
        var next = state.toBuilder().targetReplicas(target).build();
        return new ReplicasChanged(
                topic.topicId(), partition, PartitionTransitions.asSingleChange(state, next));
    }

    private static boolean hasTooFewReplicas(PartitionState state) {
        return state.finalReplicas().size() < INTERNAL_REPLICATION_FACTOR;
    }

    private static List<MetadataRecord> addReplicas(
            TopicImage topic, List<BrokerState> active, ClusterImage image) {
        var placer = new ReplicaPlacer(image, active, topic.partitions());
        var records = new ArrayList<MetadataRecord>();
        for (var partition = 0; partition < topic.partitions().size(); partition++) {
            var state = topic.partitions().get(partition);
            if (hasTooFewReplicas(state)) {
                var existing =
                        state.finalReplicas().stream()
                                .flatMap(node -> image.brokers().broker(node).stream())
                                .toList();
                var target = placer.extend(existing, INTERNAL_REPLICATION_FACTOR);
                records.add(reassign(topic, partition, target));
            }
        }
        return records;
    }
}
