// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.TreeMap;

class SupportedSettingsTest {
    @Test
    void unknownSettingDoesNotDropOnesThatAreValidOnlyTogether() {
        var wanted = new TreeMap<>(Map.of("local", "30d", "total", "365d", "unknown", "1"));
        assertThat(
                        TopicMigrationPlanner.supportedKeys(
                                wanted,
                                each ->
                                        !each.containsKey("unknown")
                                                && (each.containsKey("total")
                                                        || !each.containsKey("local"))))
                .containsExactly("local", "total");
    }
}
