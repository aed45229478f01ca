// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaVersion;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Collects the versions of a registry that clients may change while it is being read. Not
/// thread-safe.
final class VersionCollector {
    private final Map<VersionKey, SchemaVersion> versions = new LinkedHashMap<>();
    private final Map<SchemaDefinition, SchemaDefinition> definitions = new HashMap<>();

    /// Adds a version. Equal definitions share their memory, because many subjects can use one
    /// schema.
    void add(SchemaVersion version) {
        var shared = definitions.computeIfAbsent(version.getDefinition(), each -> each);
        versions.put(VersionKey.of(version), version.toBuilder().setDefinition(shared).build());
    }

    /// Returns all versions, each after those that it refers to.
    ///
    /// @param reader reads a referenced version that was registered after the listing had passed it
    List<SchemaVersion> inDependencyOrder(Function<VersionKey, Optional<SchemaVersion>> reader) {
        var ordered = new LinkedHashMap<VersionKey, SchemaVersion>();
        var expanded = new HashSet<VersionKey>();
        var stack = new ArrayDeque<>(versions.keySet());
        while (!stack.isEmpty()) {
            var key = stack.pop();
            if (!versions.containsKey(key)) {
                reader.apply(key).ifPresent(this::add);
            }
            var version = versions.get(key);
            if (version == null) {
                continue;
            }
            if (expanded.add(key)) {
                stack.push(key);
                version.getDefinition()
                        .getReferencesList()
                        .forEach(each -> stack.push(VersionKey.of(each)));
            } else {
                ordered.putIfAbsent(key, version);
            }
        }
        return List.copyOf(ordered.values());
    }
}
