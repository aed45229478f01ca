// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.share.core.LossHold;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.RecoveredImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests in which partitions Kafka's share consumers wait after a quorum recovery.
class LossHoldTest {

    private static final UUID JOBS = new UUID(1, 1);

    private final ClusterImage recovered =
            RecoveredImage.of(
                    ClusterImage.EMPTY.with(
                            List.of(new TopicCreated(JOBS, "jobs"), newPartition(JOBS, 0))),
                    new UUID(5, 5));

    @Test
    void holdsAPartitionThatIsAddedAgainAfterARecovery() {
        var added = new TopicIdPartition(JOBS, 1);
        assertThat(LossHold.appliesTo(added, recovered)).isFalse();

        var image = recovered.with(List.of(newPartition(JOBS, 1)));

        assertThat(LossHold.appliesTo(added, image)).isTrue();
        var acknowledged = image.with(List.of(RecoveryAcknowledgement.toRecord(1)));
        assertThat(LossHold.appliesTo(added, acknowledged)).isFalse();
    }

    @Test
    void holdsNoTopicThatIsCreatedAfterARecovery() {
        var mails = new UUID(1, 2);

        var image =
                recovered.with(List.of(new TopicCreated(mails, "mails"), newPartition(mails, 0)));

        assertThat(LossHold.appliesTo(new TopicIdPartition(JOBS, 0), image)).isTrue();
        assertThat(LossHold.appliesTo(new TopicIdPartition(mails, 0), image)).isFalse();
    }

    private static PartitionCreated newPartition(UUID topicId, int number) {
        var state =
                PartitionState.builder(List.of(1), List.of(new UUID(0, 1)))
                        .isr(List.of(1))
                        .leader(OptionalInt.of(1))
                        .build();
        return new PartitionCreated(topicId, number, state);
    }
}
