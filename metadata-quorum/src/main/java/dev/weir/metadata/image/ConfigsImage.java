// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.config.ConfigScope;

import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// The part of a [ClusterImage] that holds the dynamic configuration. It contains only explicitly
/// set values, not defaults. Immutable.
///
/// @param byScope the values of each scope that has any, sorted by scope, then by key
public record ConfigsImage(PSortedMap<ConfigScope, PSortedMap<String, String>> byScope) {

    /// The image without any values.
    public static final ConfigsImage EMPTY = new ConfigsImage(TreePMap.empty());

    /// Returns the values that are set at exactly `scope`.
    public PSortedMap<String, String> of(ConfigScope scope) {
        var values = byScope.get(scope);
        return values == null ? TreePMap.empty() : values;
    }

    /// Returns the value for a topic, searching the topic and then the cluster scope, or empty if
    /// neither sets `key`. For keys that must not differ between brokers.
    public Optional<String> resolve(UUID topicId, String key) {
        return explicitValue(new ConfigScope.Topic(topicId), key)
                .or(() -> explicitValue(new ConfigScope.Cluster(), key));
    }

    /// Returns the value that is set for `key` at exactly `scope`, if any.
    public Optional<String> explicitValue(ConfigScope scope, String key) {
        return Optional.ofNullable(of(scope).get(key));
    }

    /// Returns the values as they would be after a change. An empty value removes its key.
    public ConfigsImage with(ConfigScope scope, Map<String, Optional<String>> changes) {
        var values = of(scope);
        for (var change : changes.entrySet()) {
            var value = change.getValue();
            values =
                    value.isPresent()
                            ? values.plus(change.getKey(), value.get())
                            : values.minus(change.getKey());
        }
        return new ConfigsImage(
                values.isEmpty() ? byScope.minus(scope) : byScope.plus(scope, values));
    }

    /// Returns the sorted names of the consumer groups that have group-level values.
    public List<String> groups() {
        return byScope.tailMap(new ConfigScope.Group("")).keySet().stream()
                .map(scope -> ((ConfigScope.Group) scope).name())
                .toList();
    }
}
