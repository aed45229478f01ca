// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.image.ConfigsImage;

import java.util.Map;

/// The effective session timeout, heartbeat interval and assignment interval of one group, in
/// milliseconds. See [GroupConfigKeys].
record GroupConfig(long sessionTimeoutMs, int heartbeatIntervalMs, int assignmentIntervalMs) {

    /// Reads the group's own values and fills in the defaults.
    static GroupConfig of(String group, ConfigsImage configs, GroupCoordinatorSettings defaults) {
        var overrides = configs.of(new ConfigScope.Group(group));
        var sessionMs = overrides.get(GroupConfigKeys.SESSION_TIMEOUT_MS.name());
        return new GroupConfig(
                sessionMs == null ? defaults.consumerSessionTimeoutMs() : Long.parseLong(sessionMs),
                value(overrides, GroupConfigKeys.HEARTBEAT_INTERVAL_MS),
                value(overrides, GroupConfigKeys.ASSIGNMENT_INTERVAL_MS));
    }

    private static int value(Map<String, String> overrides, ConfigKey key) {
        return Integer.parseInt(overrides.getOrDefault(key.name(), key.defaultText()));
    }
}
