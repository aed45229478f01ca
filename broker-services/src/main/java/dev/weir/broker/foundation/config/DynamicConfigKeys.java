// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;

import java.util.List;
import java.util.Optional;

/// Adapts the metadata module's list of dynamic keys (topic, broker and cluster settings) for
/// validating the configuration file.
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
}
