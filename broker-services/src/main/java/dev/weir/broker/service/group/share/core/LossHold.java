// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.record.PartitionState;

/// Decides in which partitions Kafka's share consumers wait for an operator (ADR 0069).
///
/// After a loss of records, new records can take the offsets of lost ones. Kafka's acknowledgements
/// name only offsets, so a consumer that still holds a lost record could finish a new one. These
/// consumers therefore get no records from the partition, and their acknowledgements for it fail,
/// until an operator has restarted them and acknowledged the loss. The rule depends only on the
/// cluster metadata, so it also holds for a group that has lost its state. Stateless.
public final class LossHold {

    private LossHold() {}

    /// Returns whether a partition has an unacknowledged loss of its own, or existed at a quorum
    /// recovery that is unacknowledged.
    public static boolean appliesTo(PartitionState partition, ClusterImage image) {
        return partition.hasUnacknowledgedLoss()
                || (RecoveredLeaderEpochs.mayFollowRecovery(partition.leaderEpoch())
                        && RecoveryAcknowledgement.pendingEpoch(image).isPresent());
    }
}
