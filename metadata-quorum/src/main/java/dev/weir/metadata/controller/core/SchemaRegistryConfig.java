// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.SchemaConfigKeys;
import dev.weir.metadata.image.ClusterImage;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Reads the schema registry's values in the cluster configuration, and holds the controller's rule
/// for reserving schema ids.
///
/// A coordinator reserves a block of ids by setting `schema.registry.reserved.id` to the block's
/// last id. The controller accepts only an increase by at least one block, so two accepted commands
/// never reserve the same id (ADR 0063).
public final class SchemaRegistryConfig {

    private SchemaRegistryConfig() {}

    /// Returns the last id of the latest reserved block, or 0.
    public static long reservedId(ClusterImage image) {
        return number(image, SchemaConfigKeys.RESERVED_ID);
    }

    /// Returns the Unix time from which the registry counts one id per second, or empty before the
    /// first reservation.
    public static Optional<Long> idOriginSeconds(ClusterImage image) {
        return image.configs()
                .explicitValue(new ConfigScope.Cluster(), SchemaConfigKeys.ID_ORIGIN.name())
                .map(Long::parseLong);
    }

    /// Returns the value of `schema.registry.max.bytes`.
    public static long maxBytes(ClusterImage image) {
        return number(image, SchemaConfigKeys.MAX_BYTES);
    }

    private static long number(ClusterImage image, ConfigKey key) {
        return Long.parseLong(
                image.configs()
                        .explicitValue(new ConfigScope.Cluster(), key.name())
                        .orElse(key.defaultText()));
    }

    /// Returns the command that reserves the block that ends with `lastId`.
    ///
    /// @param originSeconds the new value of [#idOriginSeconds]
    public static ControllerCommand.AlterConfigs reservation(int lastId, long originSeconds) {
        var changes = new TreeMap<String, Optional<String>>();
        changes.put(SchemaConfigKeys.RESERVED_ID.name(), Optional.of(Integer.toString(lastId)));
        changes.put(SchemaConfigKeys.ID_ORIGIN.name(), Optional.of(Long.toString(originSeconds)));
        return new ControllerCommand.AlterConfigs(
                new ControllerCommand.ConfigTarget.OfScope(new ConfigScope.Cluster()),
                changes,
                false);
    }

    /// Returns why the changes are refused, or empty if they are not.
    ///
    /// @param changes values that are each valid on their own; an empty value removes the key
    static Optional<String> validate(Map<String, Optional<String>> changes, ClusterImage image) {
        var key = SchemaConfigKeys.RESERVED_ID.name();
        if (!changes.containsKey(key)) {
            return Optional.empty();
        }
        long minId = reservedId(image) + SchemaConfigKeys.ID_BLOCK_SIZE;
        return changes.getOrDefault(key, Optional.empty()).map(Long::parseLong).orElse(0L) >= minId
                ? Optional.empty()
                : Optional.of(
                        key
                                + " must be at least "
                                + minId
                                + ", because the lower ids are reserved");
    }
}
