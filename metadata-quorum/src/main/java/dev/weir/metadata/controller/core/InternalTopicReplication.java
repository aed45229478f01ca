// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.config.TopicReplicationConfig.INTERNAL_REPLICATION_FACTOR;

import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.ArrayList;
import java.util.List;

/// Raises the replication factor of internal topics to three once three brokers are active.
/// Otherwise a cluster that began with one node would keep a single copy of all committed offsets.
///
/// There is no step to two replicas, because `min.insync.replicas` would then be 2, and the failure
/// of either node would stop all consumer groups.
final class InternalTopicReplication {

    private InternalTopicReplication() {}

    /// Returns the records that start the reassignments of one internal topic, or an empty list if
    /// none is needed.
    static List<MetadataRecord> nextBatch(DecisionContext context) {
        var image = context.image();
        var active = context.usableBrokers().stream().filter(DecisionContext::isActive).toList();
        if (image.featureLevel() < FeatureLevelSet.REASSIGNMENT_LEVEL
                || active.size() < INTERNAL_REPLICATION_FACTOR) {
            return List.of();
        }
        return image.topics().all().stream()
                .filter(topic -> TopicNameValidator.isInternal(topic.name()))
                .filter(
                        topic ->
                                topic.partitions().stream()
                                        .anyMatch(InternalTopicReplication::hasTooFewReplicas))
                .findFirst()
                .map(topic -> addReplicas(topic, active, image))
                .orElse(List.of());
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
                var next =
                        state.toBuilder()
                                .targetReplicas(
                                        placer.extend(existing, INTERNAL_REPLICATION_FACTOR))
                                .build();
                records.add(
                        new ReplicasChanged(
                                topic.topicId(),
                                partition,
                                PartitionTransitions.asSingleChange(state, next)));
            }
        }
        return records;
    }
}
