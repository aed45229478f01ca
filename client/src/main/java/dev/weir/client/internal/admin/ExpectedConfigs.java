// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.ConfigSource;
import dev.weir.api.v1.ExpectedConfig;
import dev.weir.client.ConfigResource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Derives the preconditions of a config change from a description of the resource.
final class ExpectedConfigs {

    private ExpectedConfigs() {}

    /// Returns the resource's own values of the changed keys. A key has no precondition if the
    /// description omits it or hides its value.
    static List<ExpectedConfig> of(
            ConfigResource scope,
            List<ConfigEntry> seen,
            Map<String, String> set,
            List<String> remove) {
        var ownSource =
                switch (scope) {
                    case ConfigResource.Cluster ignored -> ConfigSource.CONFIG_SOURCE_CLUSTER;
                    case ConfigResource.Broker ignored -> ConfigSource.CONFIG_SOURCE_BROKER;
                    case ConfigResource.Topic ignored -> ConfigSource.CONFIG_SOURCE_TOPIC;
                    case ConfigResource.Group ignored -> ConfigSource.CONFIG_SOURCE_GROUP;
                };
        var expected = new ArrayList<ExpectedConfig>();
        for (var entry : seen) {
            var name = entry.getName();
            if (!entry.getSensitive() && (set.containsKey(name) || remove.contains(name))) {
                var message = ExpectedConfig.newBuilder().setName(name);
                if (entry.getSource() == ownSource) {
                    message.setValue(entry.getValue());
                }
                expected.add(message.build());
            }
        }
        return expected;
    }
}
