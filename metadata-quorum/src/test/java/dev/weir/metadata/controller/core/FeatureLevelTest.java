// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests how the controller raises the feature level after a rolling upgrade.
class FeatureLevelTest {

    @Test
    void finalizationIsRejectedWhileAnOlderNodeIsDown() {
        assertThat(finalizeUpgrade(cluster(14, 13, 14), 14, false))
                .isEqualTo(
                        ControllerDecision.reject(
                                CommandRejection.Code.UPGRADE_INCOMPLETE,
                                "feature level 14 is not supported by node 2 (down); start every"
                                        + " node with the new version first"));
    }

    @Test
    void validationAndRepetitionDoNotChangeTheLevel() {
        var image = cluster(14, 14, 14);
        assertThat(records(finalizeUpgrade(image, 14, true))).isEmpty();

        var finalized = image.with(records(finalizeUpgrade(image, 14, false)));

        assertThat(finalized.featureLevel()).isEqualTo(14);
        assertThat(records(finalizeUpgrade(finalized, 14, false))).isEmpty();
        assertThat(ControllerFixtures.rejectionCode(finalizeUpgrade(finalized, 13, false)))
                .isEqualTo(CommandRejection.Code.UNSUPPORTED_VERSION);
    }

    @Test
    void newClusterHasATimelineFromItsFirstBatch() {
        var log = new ControllerHarness(ControllerSettings.DEFAULT);
        log.handle(new ControllerEvent.BecameLeader(log.term, log.image));

        log.commit();

        assertThat(log.image.position()).isPresent();
    }

    private static ControllerDecision finalizeUpgrade(
            ClusterImage image, int level, boolean validateOnly) {
        return CommandDispatcher.decide(
                new ControllerCommand.FinalizeUpgrade(level, validateOnly),
                ControllerFixtures.allLive(image));
    }

    /// Returns a cluster at feature level 13 with one fenced node per argument, which is that
    /// node's highest supported level.
    private static ClusterImage cluster(int... maxLevels) {
        var records = new ArrayList<MetadataRecord>();
        records.add(new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, 13));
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

    private static List<MetadataRecord> records(ControllerDecision decision) {
        return ((ControllerDecision.Accept) decision).records();
    }
}
