// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.TOPIC;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.ControllerCommand.AcknowledgeLoss;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.PartitionChanged;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;

/// Tests how the controller handles an operator's acknowledgement that records may have been lost
/// in an unclean election or a recovery of the metadata quorum. The acknowledgement must apply only
/// to the election or recovery that the operator named.
class AcknowledgeLossDeciderTest {

    private final ClusterImage clean =
            withPartition(ControllerFixtures.live(3), partition(3, List.of(1, 2, 3), List.of()));
    private final ClusterImage lost = electUnclean(clean);
    private final int epoch = p0(lost).uncleanEpoch();

    private static ClusterImage electUnclean(ClusterImage image) {
        var next =
                PartitionTransitions.asSingleChange(
                        p0(image), PartitionTransitions.electUnclean(p0(image), 2));
        return image.with(List.of(PartitionChanged.to(TOPIC, 0, next)));
    }

    private static ClusterImage apply(ClusterImage image, AcknowledgeLoss command) {
        return image.with(accepted(CommandDispatcher.decide(command, allLive(image))).records());
    }

    private static AcknowledgeLoss ofPartition(int uncleanEpoch) {
        return new AcknowledgeLoss(List.of(new LossAcknowledged(TOPIC, 0, uncleanEpoch)), 0);
    }

    private static AcknowledgeLoss ofRecovery(long recoveryEpoch) {
        return new AcknowledgeLoss(List.of(), recoveryEpoch);
    }

    @Test
    void acknowledgementEndsTheLossUntilTheNextUncleanElection() {
        assertThat(p0(clean).hasUnacknowledgedLoss()).isFalse();
        assertThat(p0(lost).hasUnacknowledgedLoss()).isTrue();

        var acknowledged = apply(lost, ofPartition(epoch));

        assertThat(p0(acknowledged).hasUnacknowledgedLoss()).isFalse();
        assertThat(p0(electUnclean(acknowledged)).hasUnacknowledgedLoss()).isTrue();
    }

    @Test
    void ignoresEarlierAndFutureEpochs() {
        var lostAgain = electUnclean(lost);

        assertThat(apply(lostAgain, ofPartition(epoch))).isEqualTo(lostAgain);
        assertThat(apply(lost, ofPartition(epoch + 1))).isEqualTo(lost);
    }

    @Test
    void repeatedAcknowledgementWritesNoRecords() {
        var acknowledged = apply(lost, ofPartition(epoch));

        var decision = CommandDispatcher.decide(ofPartition(epoch), allLive(acknowledged));

        assertThat(accepted(decision).records()).isEmpty();
    }

    @Test
    void eachQuorumRecoveryNeedsItsOwnAcknowledgement() {
        assertThat(RecoveryAcknowledgement.pendingEpoch(clean)).isEmpty();
        var recovered = RecoveredImage.of(clean, new UUID(5, 5));
        assertThat(RecoveryAcknowledgement.pendingEpoch(apply(recovered, ofRecovery(2))))
                .hasValue(1);

        var acknowledged = apply(recovered, ofRecovery(1));
        var again = RecoveredImage.of(acknowledged, new UUID(6, 6));

        assertThat(RecoveryAcknowledgement.pendingEpoch(acknowledged)).isEmpty();
        assertThat(RecoveryAcknowledgement.pendingEpoch(apply(again, ofRecovery(1)))).hasValue(2);
    }
}
