// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.AcknowledgeLoss;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.OptionalLong;

/// Handles [AcknowledgeLoss], with which an operator accepts that records may have been lost in an
/// unclean leader election or in a recovery of the metadata quorum.
///
/// The command names each election or recovery by its epoch, so that the operator cannot
/// accidentally accept a later loss. An acknowledgement is stored only if it names the partition's
/// latest unclean election, or the latest recovery. Outdated and repeated acknowledgements are
/// ignored.
final class AcknowledgeLossDecider {

    private AcknowledgeLossDecider() {}

    static ControllerDecision decide(AcknowledgeLoss command, ClusterImage image) {
        var records = new ArrayList<MetadataRecord>();
        if (RecoveryAcknowledgement.pendingEpoch(image)
                .equals(OptionalLong.of(command.recoveryEpoch()))) {
            records.add(RecoveryAcknowledgement.toRecord(command.recoveryEpoch()));
        }
        command.partitions().stream()
                .filter(loss -> isPending(loss, image))
                .distinct()
                .limit(AcknowledgeLoss.MAX_PARTITIONS)
                .forEach(records::add);
        return ControllerDecision.accept(records, new CommandResult.Done());
    }

    private static boolean isPending(LossAcknowledged loss, ClusterImage image) {
        return image.topics()
                .partition(new TopicIdPartition(loss.topicId(), loss.partition()))
                .filter(PartitionState::hasUnacknowledgedLoss)
                .filter(state -> state.uncleanEpoch() == loss.uncleanEpoch())
                .isPresent();
    }
}
