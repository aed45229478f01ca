// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.controller.core.ControllerCommand.AlterConfigs;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.MetadataChangeAuthor.Kind;
import dev.weir.metadata.record.MetadataRecord;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Tests the controller's limit on the number of groups that have a configuration.
class GroupConfigLimitTest {

    private static final String KEY = GroupConfigKeys.SESSION_TIMEOUT_MS.name();

    @Test
    void onlySuperUsersConfigureFurtherGroupsAtTheLimit() {
        var records = new ArrayList<MetadataRecord>();
        records.add(new ConfigSet(new ConfigScope.Cluster(), "group.configs.max", "3"));
        for (int i = 0; i < 3; i++) {
            records.add(new ConfigSet(new ConfigScope.Group("group-" + i), KEY, "10000"));
        }
        var image = ControllerFixtures.live(1).with(records);

        assertThat(ControllerFixtures.rejectionCode(configure(image, Kind.USER, "new")))
                .isEqualTo(CommandRejection.Code.INVALID_CONFIG);
        assertThat(configure(image, Kind.USER, "group-0"))
                .isInstanceOf(ControllerDecision.Accept.class);
        assertThat(configure(image, Kind.SUPER_USER, "new"))
                .isInstanceOf(ControllerDecision.Accept.class);
    }

    private static ControllerDecision configure(ClusterImage image, Kind author, String group) {
        var command =
                new AlterConfigs(
                        new ConfigTarget.OfScope(new ConfigScope.Group(group)),
                        new TreeMap<>(Map.of(KEY, Optional.of("20000"))),
                        false);
        return CommandDispatcher.decide(
                new ControllerCommand.Attributed(
                        command, new MetadataChangeAuthor("anna", "", "grpc", author)),
                ControllerFixtures.allLive(image));
    }
}
