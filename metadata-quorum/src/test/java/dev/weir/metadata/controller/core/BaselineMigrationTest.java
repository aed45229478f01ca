// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.common.feature.FeatureLevels.MIN_WEIR_VERSION_LEVEL;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.baseline.BaselineMigration;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;

/// Tests how a controller applies [BaselineMigration] to the metadata of a stopped cluster.
class BaselineMigrationTest {

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    void migrationPrecedesTheFirstRegistration(int level) {
        var log = elect(stored(level, "orders"), 1);
        long register =
                log.submit(
                        ControllerFixtures.register(
                                3,
                                ControllerFixtures.incarnation(3),
                                0,
                                false,
                                ControllerFixtures.directory(3)));

        log.commit();
        log.commit();

        assertThat(log.image.featureLevel()).isEqualTo(MIN_WEIR_VERSION_LEVEL);
        assertThat(log.image.position()).isPresent();
        assertThat(log.image.brokers().broker(3)).isEmpty();
        log.commitAll();
        assertThat(log.reply(register)).containsInstanceOf(CommandOutcome.Committed.class);
    }

    /// The first batch is the activation, and the second is the migration.
    /// <https://github.com/farcasterxyz/snapchain/issues/987>
    @ParameterizedTest
    @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1", "1, 2", "2, 0", "2, 1"})
    void nextControllerCompletesAMigrationThatCrashesHaveInterrupted(int first, int second) {
        var expected = elect(stored(1, "orders"), 1);
        expected.commitAll();
        var image = stored(1, "orders");
        long term = 1;
        for (int committedBatches : List.of(first, second)) {
            var crashing = elect(image, term++);
            for (int i = 0; i < committedBatches; i++) {
                crashing.commit();
            }
            image = crashing.image;
        }

        var log = elect(image, term);
        log.commitAll();

        assertThat(log.image.featureLevel()).isEqualTo(MIN_WEIR_VERSION_LEVEL);
        assertThat(log.image.brokers()).isEqualTo(expected.image.brokers());
        assertThat(log.image.topics().all())
                .containsExactlyElementsOf(expected.image.topics().all());
    }

    @ParameterizedTest
    @CsvSource({"2, JOINING", "3, ACTIVE"})
    void emptyBrokerIsFilledIfTheClusterCouldNotMoveReplicas(int level, BrokerMembership expected) {
        var image = stored(level, "orders");

        var brokers = image.with(BaselineMigration.records(image)).brokers();

        assertThat(brokers.membership(1)).isEqualTo(BrokerMembership.ACTIVE);
        assertThat(brokers.membership(2)).isEqualTo(expected);
    }

    @Test
    void clusterAtTheBaselineKeepsItsLevel() {
        var log = elect(stored(MIN_WEIR_VERSION_LEVEL, "orders"), 1);
        log.commit();

        assertThat(log.proposed)
                .flatMap(MetadataBatch::records)
                .doesNotHaveAnyElementsOfTypes(FeatureLevelSet.class);
    }

    @Test
    void controllerWritesNothingWhileAClientsTopicHasTheNameOfTheRegistry() {
        assertThatThrownBy(() -> elect(stored(11, "__weir_schemas"), 1))
                .hasMessageContaining("copy the topic's records to another topic, and delete it");
    }

    @Test
    void topicOfTheRegistryIsNoObstacle() {
        assertThat(BaselineMigration.findObstacle(stored(12, "__weir_schemas"))).isEmpty();
    }

    private static ControllerHarness elect(ClusterImage image, long term) {
        var log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.image = image;
        log.term = term;
        log.index = image.offset() + 1;
        log.handle(new ControllerEvent.BecameLeader(term, image));
        return log;
    }

    /// Returns a cluster of two fenced brokers, with one partition on the first.
    private static ClusterImage stored(int level, String topic) {
        return ClusterImage.EMPTY.with(
                List.of(
                        new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, level),
                        new BrokerRegistered(
                                ControllerFixtures.registration(1, 1, Optional.empty())),
                        new BrokerRegistered(
                                ControllerFixtures.registration(2, 2, Optional.empty())),
                        new TopicCreated(ControllerFixtures.TOPIC, topic),
                        new PartitionCreated(
                                ControllerFixtures.TOPIC,
                                0,
                                ControllerFixtures.partition(1, List.of(), List.of(1)))));
    }
}
