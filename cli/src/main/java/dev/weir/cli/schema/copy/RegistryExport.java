// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaVersion;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/// The contents of a schema registry.
///
/// @param versions includes the soft-deleted ones; each follows the versions that it refers to
/// @param settings the settings by subject; the empty name has those of the registry
/// @param highestId the highest id that the registry is known to have assigned, or 0
public record RegistryExport(
        List<SchemaVersion> versions, Map<String, SchemaSettings> settings, int highestId) {
    /// A registry that was never used.
    public static final RegistryExport EMPTY = new RegistryExport(List.of(), Map.of(), 0);

    public RegistryExport {
        versions = List.copyOf(versions);
        var sorted = new TreeMap<>(settings);
        sorted.values().removeIf(SchemaSettings.getDefaultInstance()::equals);
        settings = Collections.unmodifiableMap(sorted);
        highestId = versions.stream().mapToInt(SchemaVersion::getId).reduce(highestId, Math::max);
    }

    /// Adds the versions of an earlier export that were since deleted permanently, as soft-deleted
    /// ones. Records that were written with them can then still be decoded.
    public RegistryExport withRemovedVersionsOf(RegistryExport earlier) {
        return merge(earlier, each -> each.toBuilder().setDeleted(true).build(), settings);
    }

    /// Adds the versions and settings that only an earlier export has, unchanged. Use it if this
    /// export may be stale, so that their absence does not prove a deletion.
    public RegistryExport withMissingPartsOf(RegistryExport earlier) {
        var allSettings = new TreeMap<>(earlier.settings);
        allSettings.putAll(settings);
        return merge(earlier, UnaryOperator.identity(), allSettings);
    }

    private RegistryExport merge(
            RegistryExport earlier,
            UnaryOperator<SchemaVersion> convertMissing,
            Map<String, SchemaSettings> mergedSettings) {
        var all = new VersionCollector();
        versions.forEach(all::add);
        for (var each : VersionPlacement.of(earlier, this)) {
            if (!each.isPresent()) {
                all.add(convertMissing.apply(each.target()));
            }
        }
        return new RegistryExport(
                all.inDependencyOrder(_ -> Optional.empty()),
                mergedSettings,
                Math.max(highestId, earlier.highestId));
    }

    /// Returns the own settings of a subject or, for the empty name, of the registry.
    public SchemaSettings settingsOf(String subject) {
        return settings.getOrDefault(subject, SchemaSettings.getDefaultInstance());
    }

    /// Returns a copy without settings.
    public RegistryExport withoutSettings() {
        return new RegistryExport(versions, Map.of(), highestId);
    }

    /// Returns a copy in which all other subjects have no settings and only soft-deleted versions.
    /// The target of a selected alias counts as selected.
    public RegistryExport withOnlyActive(Set<String> selected) {
        var subjects = new HashSet<>(selected);
        settings.forEach(
                (subject, own) -> {
                    if (own.hasAlias() && selected.contains(subject)) {
                        subjects.add(own.getAlias());
                    }
                });
        var kept = new TreeMap<>(settings);
        kept.keySet().retainAll(subjects);
        var changed =
                versions.stream()
                        .map(
                                each ->
                                        subjects.contains(each.getSubject())
                                                ? each
                                                : each.toBuilder().setDeleted(true).build());
        return new RegistryExport(changed.toList(), kept, highestId);
    }

    /// Returns one version for each schema id.
    Map<Integer, SchemaVersion> byId() {
        return versions.stream()
                .collect(Collectors.toMap(SchemaVersion::getId, each -> each, (first, _) -> first));
    }
}
