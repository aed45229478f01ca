// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.image.ConfigsImage;

import java.util.Optional;
import java.util.SortedMap;

/// Defines two rules for changes to a consumer group's configuration. The group's session timeout
/// must stay above its heartbeat interval, and only a limited number of groups may have their own
/// configuration. Unlike the validation of a single value, these rules need the stored
/// configurations. Stateless.
public final class GroupConfigPolicy {

    private GroupConfigPolicy() {}

    /// Returns whether the changes give a group its first value, so that it counts toward
    /// [#maxGroups].
    public static boolean addsGroup(
            ConfigsImage configs,
            ConfigScope.Group group,
            SortedMap<String, Optional<String>> changes) {
        return configs.of(group).isEmpty()
                && changes.values().stream().anyMatch(Optional::isPresent);
    }

    /// Checks the rules that involve more than one value. Each value must be valid by itself.
    ///
    /// @param changes by key; an empty value deletes the group's own
    /// @return why the changes cannot be applied; empty if they can
    public static Optional<String> findConflict(
            ConfigsImage configs,
            ConfigScope.Group group,
            SortedMap<String, Optional<String>> changes) {
        long sessionMs = valueAfter(GroupConfigKeys.SESSION_TIMEOUT_MS, configs, group, changes);
        long heartbeatMs =
                valueAfter(GroupConfigKeys.HEARTBEAT_INTERVAL_MS, configs, group, changes);
        return heartbeatMs < sessionMs
                ? Optional.empty()
                : Optional.of(
                        "%s (%s) must be greater than %s (%s)"
                                .formatted(
                                        GroupConfigKeys.SESSION_TIMEOUT_MS.name(),
                                        sessionMs,
                                        GroupConfigKeys.HEARTBEAT_INTERVAL_MS.name(),
                                        heartbeatMs));
    }

    private static long valueAfter(
            ConfigKey key,
            ConfigsImage configs,
            ConfigScope group,
            SortedMap<String, Optional<String>> changes) {
        var value = changes.getOrDefault(key.name(), configs.explicitValue(group, key.name()));
        return Long.parseLong(value.orElse(key.defaultText()));
    }

    /// Returns the number of groups that may have values of their own. Only super users can exceed
    /// it.
    public static int maxGroups(ConfigsImage configs) {
        var key = ConfigKeys.GROUP_CONFIGS_MAX;
        return Integer.parseInt(
                configs.explicitValue(new ConfigScope.Cluster(), key.name())
                        .orElse(key.defaultText()));
    }
}
