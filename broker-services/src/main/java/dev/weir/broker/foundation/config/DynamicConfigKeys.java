// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Adapts the metadata module's list of dynamic keys (topic, broker and cluster settings) for
/// validating the configuration file and generating its documentation.
final class DynamicConfigKeys {

    private DynamicConfigKeys() {}

    static List<String> names() {
        return ConfigKeys.all().stream().map(ConfigKey::name).toList();
    }

    static boolean isKnown(String name) {
        return ConfigKeys.key(name).isPresent();
    }

    /// Returns the reason why the file cannot set this key to this value, or empty if it can.
    static Optional<String> problem(String name, String text) {
        return ConfigKeys.validate(ConfigKey.Level.FILE, name, text);
    }

    /// Returns keys as a Markdown table.
    static String table(Collection<ConfigKey> keys) {
        var table =
                new StringBuilder(
                        """
                        | key | unit | default | values | scope | description |
                        |---|---|---|---|---|---|
                        """);
        for (var key : keys) {
            var levels =
                    key.levels().stream()
                            .sorted()
                            .map(level -> level.name().toLowerCase(Locale.ROOT))
                            .toList();
            table.append(
                    "| `%s` | %s | %s | %s | %s | %s |\n"
                            .formatted(
                                    key.name(),
                                    key.unit().isEmpty() ? "-" : key.unit(),
                                    key.isDefaultDerived()
                                            ? key.defaultText()
                                            : key.defaultText().isEmpty()
                                                    ? "-"
                                                    : "`" + key.defaultText() + "`",
                                    key.describeValidValues(),
                                    String.join(", ", levels),
                                    key.doc()));
        }
        return table.toString();
    }
}
