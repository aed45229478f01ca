// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.ConfigValue;
import dev.weir.metadata.config.ConfigUnit;

import java.util.List;

/// Formats configuration values with their sources, for the commands that show them.
final class ConfigFormatter {

    private ConfigFormatter() {}

    static TextTable table(List<ConfigValue> values) {
        var table = new TextTable("KEY", "VALUE", "SOURCE");
        for (var value : values) {
            table.add(
                    value.name(), ConfigUnit.describe(value.name(), value.value()), value.source());
        }
        return table;
    }

    static List<JsonBuilder> json(List<ConfigValue> values) {
        return values.stream().map(ConfigFormatter::json).toList();
    }

    private static JsonBuilder json(ConfigValue value) {
        return JsonBuilder.object()
                .put("name", value.name())
                .put("value", value.value())
                .put("source", value.source());
    }
}
