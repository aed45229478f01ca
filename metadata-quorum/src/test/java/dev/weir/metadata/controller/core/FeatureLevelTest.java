// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.core.ControllerCommand.AlterConfigs;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Tests that the controller does not write a new type of metadata record until the cluster has
/// reached the feature level for that type. An older node would halt on reading such a record.
class FeatureLevelTest {

    private static final ConfigScope GROUP = new ConfigScope.Group("billing");
    private static final String KEY = "consumer.session.timeout.ms";

    @Test
    void groupConfigsWaitForFinalizationEvenIfAllNodesSupportThem() {
        var image = cluster(2, 2, 2);
        assertThat(ControllerFixtures.rejectionCode(set(image, "10000", false)))
                .isEqualTo(CommandRejection.Code.FEATURE_LEVEL_TOO_LOW);
        assertThat(ControllerFixtures.rejectionCode(set(image, "10000", true)))
                .isEqualTo(CommandRejection.Code.FEATURE_LEVEL_TOO_LOW);

        var finalized = image.with(records(finalizeUpgrade(image, 2, false)));

        assertThat(records(set(finalized, "10000", false)))
                .containsExactly(new ConfigSet(GROUP, KEY, "10000"));
    }

    @Test
    void sizeThatAnOlderNodeWouldNotLimitWaitsForFinalization() {
        var changes = new TreeMap<>(Map.of("index.interval.bytes", Optional.of("0")));
        var context = ControllerFixtures.allLive(cluster(8));

        assertThat(AlterConfigsDecider.validate(new ConfigScope.Cluster(), changes, context))
                .get()
                .asString()
                .contains("needs feature level 8");
    }

    @Test
    void groupFilterThatAnOlderNodeWouldIgnoreWaitsForFinalization() {
        var changes = new TreeMap<>(Map.of("filter", Optional.of("value.total > 100")));
        var image = cluster(10);
        var context =
                ControllerFixtures.allLive(image.with(records(finalizeUpgrade(image, 9, false))));

        assertThat(AlterConfigsDecider.validate(GROUP, changes, context))
                .get()
                .asString()
                .contains("needs feature level 10");
    }

    @Test
    void shareGroupSettingsThatAnOlderNodeDoesNotKnowWaitForFinalization() {
        var image = cluster(11);
        var context =
                ControllerFixtures.allLive(image.with(records(finalizeUpgrade(image, 10, false))));
        var settings =
                Map.of(
                        "share.ordering",
                        "key",
                        "share.retry.backoff.ms",
                        "5",
                        "share.partition.max.pending.records",
                        "100",
                        "errors.deadletterqueue.topic.name",
                        "dead");

        for (var setting : settings.entrySet()) {
            var changes = new TreeMap<>(Map.of(setting.getKey(), Optional.of(setting.getValue())));
            assertThat(AlterConfigsDecider.validate(GROUP, changes, context))
                    .get()
                    .asString()
                    .contains("needs feature level 11");
        }
    }

    @Test
    void describedDefaultsOfShareGroupSettingsCanBeWrittenBackAtAnyLevel() {
        var image = cluster(11);
        var context =
                ControllerFixtures.allLive(image.with(records(finalizeUpgrade(image, 10, false))));
        var changes =
                Map.of(
                        "errors.deadletterqueue.topic.name", Optional.of(""),
                        "errors.deadletterqueue.copy.record.enable", Optional.of("true"));

        assertThat(AlterConfigsDecider.validate(GROUP, new TreeMap<>(changes), context)).isEmpty();
    }

    @Test
    void finalizationIsRejectedWhileAClientsTopicHasTheNameOfTheRegistry() {
        var image =
                cluster(12)
                        .with(
                                List.of(
                                        new TopicCreated(
                                                ControllerFixtures.TOPIC, "__weir_schemas"),
                                        new PartitionCreated(
                                                ControllerFixtures.TOPIC,
                                                0,
                                                ControllerFixtures.partition(
                                                        1, List.of(), List.of(1)))));

        assertThat(ControllerFixtures.rejectionCode(finalizeUpgrade(image, 12, false)))
                .isEqualTo(CommandRejection.Code.UPGRADE_INCOMPLETE);
    }

    @Test
    void finalizationIsRejectedWhileAnOlderNodeIsDown() {
        assertThat(finalizeUpgrade(cluster(3, 2, 3), 3, false))
                .isEqualTo(
                        ControllerDecision.reject(
                                CommandRejection.Code.UPGRADE_INCOMPLETE,
                                "feature level 3 is not supported by node 2 (down); start every"
                                        + " node with the new version first"));
    }

    @Test
    void validationAndRepetitionDoNotChangeTheLevel() {
        var image = cluster(3, 3, 3);
        assertThat(records(finalizeUpgrade(image, 3, true))).isEmpty();

        var finalized = image.with(records(finalizeUpgrade(image, 3, false)));

        assertThat(finalized.featureLevel()).isEqualTo(3);
        assertThat(records(finalizeUpgrade(finalized, 3, false))).isEmpty();
        assertThat(ControllerFixtures.rejectionCode(finalizeUpgrade(finalized, 2, false)))
                .isEqualTo(CommandRejection.Code.UNSUPPORTED_VERSION);
    }

    @Test
    void reassignmentAndDecommissionWaitForFinalization() {
        var context =
                ControllerFixtures.allLive(
                        ControllerFixtures.withPartition(
                                cluster(3, 3),
                                ControllerFixtures.partition(1, List.of(1), List.of())));
        var reassign =
                new ControllerCommand.AlterReassignments(
                        new TreeMap<>(Map.of(ControllerFixtures.P0, List.of(2))), false);
        var decommission =
                new ControllerCommand.ChangeMembership(
                        1, ControllerCommand.MembershipChange.START_DECOMMISSION, false);

        assertThat(List.of(reassign, decommission))
                .map(
                        command ->
                                ControllerFixtures.rejectionCode(
                                        CommandDispatcher.decide(command, context)))
                .containsOnly(CommandRejection.Code.FEATURE_LEVEL_TOO_LOW);
    }

    @Test
    void nodeThatWasAddedBeforeFinalizationIsFilledAfterwards() {
        var image =
                ControllerFixtures.withPartition(
                        cluster(3, 3), ControllerFixtures.partition(1, List.of(1), List.of()));

        var brokers = image.with(records(finalizeUpgrade(image, 3, false))).brokers();

        assertThat(brokers.membership(1)).isEqualTo(BrokerMembership.ACTIVE);
        assertThat(brokers.membership(2)).isEqualTo(BrokerMembership.JOINING);
    }

    @Test
    void newClusterHasATimelineFromItsFirstBatch() {
        var log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.handle(new ControllerEvent.BecameLeader(log.term, log.image));

        log.commit();

        assertThat(log.image.position()).isPresent();
    }

    @Test
    void upgradedClusterStartsItsFirstTimelineBeforeAnyFurtherChange() {
        var log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.image = cluster();
        log.handle(new ControllerEvent.BecameLeader(log.term, log.image));
        log.commitAll();
        long finalize =
                log.submit(
                        new ControllerCommand.FinalizeUpgrade(FeatureLevels.RECOVERY_LEVEL, false));
        long register =
                log.submit(
                        ControllerFixtures.register(
                                1,
                                ControllerFixtures.incarnation(1),
                                0,
                                false,
                                ControllerFixtures.directory(1)));

        log.commit();
        assertThat(log.image.position()).isEmpty();
        log.commit();
        assertThat(log.image.position()).isPresent();
        log.commitAll();

        assertThat(log.reply(finalize)).containsInstanceOf(CommandOutcome.Committed.class);
        assertThat(log.reply(register)).containsInstanceOf(CommandOutcome.Committed.class);
    }

    private static ControllerDecision finalizeUpgrade(
            ClusterImage image, int level, boolean validateOnly) {
        return CommandDispatcher.decide(
                new ControllerCommand.FinalizeUpgrade(level, validateOnly),
                ControllerFixtures.allLive(image));
    }

    /// Returns a cluster at feature level 1 with one fenced node per argument, which is that node's
    /// highest supported level.
    private static ClusterImage cluster(int... maxLevels) {
        var records = new ArrayList<MetadataRecord>();
        records.add(new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, 1));
        for (int nodeId = 1; nodeId <= maxLevels.length; nodeId++) {
            var base = ControllerFixtures.registration(nodeId, nodeId, Optional.empty());
            records.add(
                    new BrokerRegistered(
                            new BrokerRegistration(
                                    nodeId,
                                    base.incarnation(),
                                    base.registrationNumber(),
                                    base.clientEndpoint(),
                                    base.internalEndpoint(),
                                    base.rack(),
                                    base.directories(),
                                    1,
                                    maxLevels[nodeId - 1])));
        }
        return ClusterImage.EMPTY.with(records);
    }

    private static ControllerDecision set(ClusterImage image, String value, boolean validateOnly) {
        var changes = new TreeMap<>(Map.of(KEY, Optional.of(value)));
        return AlterConfigsDecider.decide(
                new AlterConfigs(new ConfigTarget.OfScope(GROUP), changes, validateOnly),
                false,
                ControllerFixtures.allLive(image));
    }

    private static List<MetadataRecord> records(ControllerDecision decision) {
        return ((ControllerDecision.Accept) decision).records();
    }
}
