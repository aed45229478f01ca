// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;

/// Keeps Kafka's share consumers from acknowledging the wrong record after a partition has lost
/// records. It decides in which partitions they must wait for an operator (ADR 0069).
///
/// After a loss of records, new records can take the offsets of lost ones. Kafka's acknowledgements
/// name only offsets, so a consumer that still holds a lost record could finish a new one. These
/// consumers therefore get no records from the partition, and their acknowledgements for it fail,
/// until an operator has restarted them and acknowledged the loss. The rule depends only on the
/// cluster metadata, so it also holds for a group that has lost its state. Stateless.
///
/// Consumers that joined after the loss are not exempt. One that holds a lost record can join again
/// at any time, with the same requests as a new consumer.
public final class LossHold {

    private LossHold() {}

    /// Returns whether a partition has an unacknowledged loss of its own, or its topic existed at a
    /// quorum recovery that is unacknowledged.
    public static boolean appliesTo(TopicIdPartition id, ClusterImage image) {
        return image.topics()
                .partition(id)
                .filter(partition -> partition.hasUnacknowledgedLoss() || isRecovered(id, image))
                .isPresent();
    }

    /// The topic's first partition decides for all. A recovery can lose added partitions, and one
    /// that is added again has the same id and offsets, but starts at leader epoch 0.
    private static boolean isRecovered(TopicIdPartition id, ClusterImage image) {
        var first = image.topics().topic(id.topicId()).orElseThrow().partitions().getFirst();
        return RecoveredLeaderEpochs.mayFollowRecovery(first.leaderEpoch())
                && RecoveryAcknowledgement.pendingEpoch(image).isPresent();
    }
}
