// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.directory;
import static dev.weir.metadata.controller.core.ControllerFixtures.incarnation;
import static dev.weir.metadata.controller.core.ControllerFixtures.register;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.common.ConfigScope;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.PartitionState;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/// Tests the metadata after a recovery of the quorum, and how a controller continues from it.
class RecoveredImageTest {
    private static final UUID TOPIC = new UUID(1, 1);
    private static final UUID OLD_ID = new UUID(2, 1);
    private static final UUID NEW_ID = new UUID(2, 2);
    private static final UUID NEW_PROCESS = new UUID(3, 1);

    private final ControllerHarness before = ControllerHarness.withBrokers(3);

    @Test
    void reusesNothingOfChangesThatOnlyLostVotersHad() {
        var survivor = createTopic();
        before.submit(new ControllerCommand.AllocateProducerIds(2, incarnation(2)));
        before.commitAll();
        // The sessions of all brokers expire, which raises the leader epoch.
        before.advance(3 * ControllerSettings.DEFAULT.sessionTimeoutMs());
        before.commitAll();
        var lost = before.image;
        assertThat(partition(lost).leaderEpoch()).isGreaterThan(partition(survivor).leaderEpoch());

        var recovered = RecoveredImage.of(survivor, NEW_ID);

        assertThat(recovered.offset()).isGreaterThan(lost.offset());
        assertThat(recovered.nextProducerId()).isGreaterThan(lost.nextProducerId());
        assertThat(partition(recovered).leaderEpoch()).isGreaterThan(partition(lost).leaderEpoch());
        assertThat(partition(recovered).leader()).isEmpty();
        assertThat(partition(recovered).isr()).isEqualTo(partition(survivor).isr());
        assertThat(partition(recovered).uncleanEpoch()).isZero();
    }

    @Test
    void replacesMetadataIdSoThatUnknownPartitionsAreKept() {
        var image =
                before.image.with(
                        List.of(
                                new ConfigSet(
                                        new ConfigScope.Cluster(),
                                        TopicDefaults.METADATA_ID,
                                        OLD_ID.toString())));

        assertThat(TopicDefaults.metadataId(RecoveredImage.of(image, NEW_ID))).contains(NEW_ID);
    }

    @Test
    void controllerUnfencesOnlyProcessesThatRegisterAfterRecovery() {
        var after = new ControllerHarness(ControllerSettings.DEFAULT);
        after.image = RecoveredImage.of(createTopic(), NEW_ID);
        after.index = after.image.offset();
        after.handle(new ControllerEvent.BecameLeader(++after.term, after.image));
        after.commitAll();

        after.handle(new ControllerEvent.StreamOpened(2, incarnation(2)));
        after.submit(register(4, NEW_PROCESS, 0, false, directory(4)));
        after.commitAll();
        after.handle(new ControllerEvent.StreamOpened(4, NEW_PROCESS));
        after.commitAll();

        assertThat(after.image.brokers().all())
                .filteredOn(broker -> !broker.isFenced())
                .extracting(BrokerState::nodeId)
                .containsExactly(4);
        assertThat(partition(after.image).leader()).isEmpty();
    }

    private ClusterImage createTopic() {
        before.submit(
                new ControllerCommand.CreateTopic(
                        TOPIC,
                        "t",
                        OptionalInt.of(1),
                        OptionalInt.of(3),
                        new TreeMap<>(),
                        false,
                        false));
        before.commitAll();
        return before.image;
    }

    private static PartitionState partition(ClusterImage image) {
        return image.topics().partition(new TopicIdPartition(TOPIC, 0)).orElseThrow();
    }
}
