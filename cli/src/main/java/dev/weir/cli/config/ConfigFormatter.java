// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.config;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigUnit;

import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Formats configuration values with their sources, for the commands that show them.
public final class ConfigFormatter {

    /// The description of the option `--config KEY=VALUE`.
    public static final String OPTION_HELP =
            "Set a configuration key; see docs/reference/configuration.md. Durations and sizes may"
                    + " have a unit: 30m, 12h, 7d, 10GiB.";

    private ConfigFormatter() {}

    public static TextTable table(List<ConfigEntry> values) {
        var table = new TextTable("KEY", "VALUE", "SOURCE");
        for (var value : values) {
            table.add(
                    value.getName(),
                    ConfigUnit.describe(value.getName(), value.getValue()),
                    sourceAndNote(value));
        }
        return table;
    }

    /// Returns the [#source], followed by how the value differs from what is in force if it does,
    /// as in `topic, no effect`.
    public static String sourceAndNote(ConfigEntry value) {
        return value.getNote().isEmpty() ? source(value) : source(value) + ", " + value.getNote();
    }

    /// Prints a warning for each of the settings that will not be in force as it stands.
    ///
    /// @param configs settings that the cluster has accepted; their values may have units
    public static void warnAboutDeviations(Map<String, String> configs, PrintWriter err) {
        configs.forEach(
                (key, value) ->
                        ConfigKeys.describeDeviation(key, ConfigUnit.normalize(key, value))
                                .ifPresent(
                                        note ->
                                                err.printf(
                                                        "warning: %s=%s: %s%n", key, value, note)));
        err.flush();
    }

    /// Returns where a value is set, such as `default` or `topic`.
    public static String source(ConfigEntry value) {
        return value.getSource().name().replace("CONFIG_SOURCE_", "").toLowerCase(Locale.ROOT);
    }

    public static List<JsonBuilder> json(List<ConfigEntry> values) {
        return values.stream().map(ConfigFormatter::json).toList();
    }

    private static JsonBuilder json(ConfigEntry value) {
        var json =
                JsonBuilder.object()
                        .put("name", value.getName())
                        .put("value", value.getValue())
                        .put("source", source(value));
        return value.getNote().isEmpty() ? json : json.put("note", value.getNote());
    }
}
