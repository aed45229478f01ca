// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.loss.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.AcknowledgeLoss;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;

/// Lists the possible data losses that no operator has acknowledged yet. A loss can affect a
/// partition, as after an unclean election, or the cluster metadata, after the metadata quorum was
/// rebuilt with `weir recover-quorum`. Immutable.
///
/// @param partitions the affected partitions that the caller is authorized to see, sorted by topic
///   name and index; at most [AcknowledgeLoss#MAX_PARTITIONS], so that one command can acknowledge
///   them
/// @param totalPartitions the number of all affected partitions, including those that are hidden
///   from the caller or do not fit into `partitions`
/// @param recoveryEpoch the epoch of the last quorum recovery; empty if there was none or it is
///   acknowledged
public record UnacknowledgedLosses(
        List<PartitionLoss> partitions, int totalPartitions, OptionalLong recoveryEpoch) {

    /// A partition whose records from before `uncleanEpoch` may be incomplete.
    public record PartitionLoss(String topic, TopicIdPartition id, int uncleanEpoch) {}

    /// Finds the losses in `image`.
    ///
    /// @param isSelected tests the partitions to list or count
    /// @param isVisible tests the names of the topics to list
    public static UnacknowledgedLosses of(
            ClusterImage image,
            Predicate<TopicIdPartition> isSelected,
            Predicate<String> isVisible) {
        var all = new ArrayList<PartitionLoss>();
        for (var topic : image.topics().all()) {
            int index = 0;
            for (var state : topic.partitions()) {
                var id = new TopicIdPartition(topic.topicId(), index++);
                if (state.hasUnacknowledgedLoss() && isSelected.test(id)) {
                    all.add(new PartitionLoss(topic.name(), id, state.uncleanEpoch()));
                }
            }
        }
        var listed =
                all.stream()
                        .filter(loss -> isVisible.test(loss.topic()))
                        .sorted(Comparator.comparing(PartitionLoss::topic))
                        .limit(AcknowledgeLoss.MAX_PARTITIONS)
                        .toList();
        return new UnacknowledgedLosses(
                listed, all.size(), RecoveryAcknowledgement.pendingEpoch(image));
    }
}
