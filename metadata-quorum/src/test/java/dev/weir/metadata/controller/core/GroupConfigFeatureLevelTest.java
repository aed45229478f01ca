// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.common.ConfigScope;
import dev.weir.metadata.controller.core.ControllerCommand.AlterConfigs;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Tests that group configurations require feature level 2, because a node at level 1 halts when it
/// reads one.
class GroupConfigFeatureLevelTest {

    private static final ConfigScope GROUP = new ConfigScope.Group("billing");
    private static final String KEY = "consumer.session.timeout.ms";

    @Test
    void setIsRejectedWhileAnOlderNodeIsRegistered() {
        var rejection =
                ControllerDecision.reject(
                        CommandRejection.Code.UNSUPPORTED_VERSION,
                        "group configurations need feature level 2; upgrade node(s) [2] first");

        assertThat(set(cluster(2, 1, 2), "10000", false)).isEqualTo(rejection);
        assertThat(set(cluster(2, 1, 2), "10000", true)).isEqualTo(rejection);
    }

    @Test
    void onlyTheFirstSetRaisesTheFeatureLevel() {
        var image = cluster(2, 2, 2);

        var first = records(set(image, "10000", false));

        assertThat(first)
                .containsExactly(
                        new ConfigSet(GROUP, KEY, "10000"),
                        new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, 2));
        assertThat(records(set(image.with(first), "20000", false)))
                .containsExactly(new ConfigSet(GROUP, KEY, "20000"));
    }

    @Test
    void validationDoesNotRaiseTheFeatureLevel() {
        assertThat(records(set(cluster(2, 2, 2), "10000", true))).isEmpty();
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
                ControllerFixtures.allLive(image));
    }

    private static List<MetadataRecord> records(ControllerDecision decision) {
        return ((ControllerDecision.Accept) decision).records();
    }
}
