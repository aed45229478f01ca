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

/// Handles [AcknowledgeLoss], with which an operator accepts that an unclean election or a quorum
/// recovery may have lost records.
///
/// An acknowledgement identifies the event by its epoch. It is stored only if that is the latest
/// such event and is not acknowledged yet, so that it cannot cover a later loss. All other
/// acknowledgements are ignored.
final class AcknowledgeLossDecider {

    private AcknowledgeLossDecider() {}

    static ControllerDecision decide(AcknowledgeLoss command, ClusterImage image) {
        var unsupported = FeatureGate.requireForLossAcknowledgement(image);
        if (unsupported.isPresent()) {
            return new ControllerDecision.Reject(unsupported.get());
        }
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
