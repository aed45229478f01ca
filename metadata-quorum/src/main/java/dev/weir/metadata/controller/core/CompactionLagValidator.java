// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ConfigsImage;

import java.util.Map;
import java.util.Optional;

/// Checks that `min.compaction.lag.ms` does not exceed `max.compaction.lag.ms` (KIP-354).
///
/// If a value from a file or from another scope conflicts, the minimum wins when the log is
/// compacted.
final class CompactionLagValidator {

    private static final ConfigKey MIN = ConfigKeys.MIN_COMPACTION_LAG_MS;
    private static final ConfigKey MAX = ConfigKeys.MAX_COMPACTION_LAG_MS;

    private CompactionLagValidator() {}

    /// Returns the conflict that the changes would cause in `scope`, or empty if there is none.
    ///
    /// @param changes values that are each valid on their own; an empty value removes the key
    static Optional<String> validate(
            ConfigScope scope, Map<String, Optional<String>> changes, ConfigsImage configs) {
        if (!changes.containsKey(MIN.name()) && !changes.containsKey(MAX.name())) {
            return Optional.empty();
        }
        long minMs = value(MIN, scope, changes, configs);
        long maxMs = value(MAX, scope, changes, configs);
        return minMs <= maxMs
                ? Optional.empty()
                : Optional.of(
                        "%s (%d) is greater than %s (%d); lower the first or raise the second"
                                .formatted(MIN.name(), minMs, MAX.name(), maxMs));
    }

    private static long value(
            ConfigKey key,
            ConfigScope scope,
            Map<String, Optional<String>> changes,
            ConfigsImage configs) {
        var inherited =
                scope instanceof ConfigScope.Cluster
                        ? Optional.<String>empty()
                        : configs.explicitValue(new ConfigScope.Cluster(), key.name());
        return Long.parseLong(
                changes.getOrDefault(key.name(), configs.explicitValue(scope, key.name()))
                        .or(() -> inherited)
                        .orElse(key.defaultText()));
    }
}
