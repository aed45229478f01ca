// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.RecoveredImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.UUID;

class RecoveryHoldTest {

    private static final UUID ORDERS = new UUID(1, 1);
    private static final UUID OFFSETS = new UUID(1, 2);

    private final ClusterImage clean =
            ClusterImage.EMPTY.with(
                    List.of(
                            new TopicCreated(ORDERS, "orders"),
                            new TopicCreated(OFFSETS, "__consumer_offsets")));
    private final ClusterImage recovered = RecoveredImage.of(clean, new UUID(5, 5));

    @Test
    void holdsReadsOfUntieredTopicsAndDeletionsAfterARecovery() {
        assertThat(RecoveryHold.holdsReads(recovered, ORDERS)).isTrue();
        assertThat(RecoveryHold.deleteDelayMs(recovered)).isEqualTo(-1);
    }

    @Test
    void holdsNoReadsOfInternalTopics() {
        assertThat(RecoveryHold.holdsReads(recovered, OFFSETS)).isFalse();
    }

    @Test
    void holdsNothingBeforeARecoveryOrAfterItsAcknowledgement() {
        var acknowledged = recovered.with(List.of(RecoveryAcknowledgement.toRecord(1)));

        for (var image : List.of(clean, acknowledged)) {
            assertThat(RecoveryHold.holdsReads(image, ORDERS)).isFalse();
            assertThat(RecoveryHold.deleteDelayMs(image)).isEqualTo(Duration.ofDays(1).toMillis());
        }
    }
}
