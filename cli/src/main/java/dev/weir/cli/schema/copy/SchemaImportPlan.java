// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaVersion;

import java.util.List;
import java.util.Map;

/// The changes that copy an exported schema registry into a cluster.
///
/// @param nextId the lowest id that the cluster may assign afterwards, or 0 to leave it unchanged
/// @param versions the versions to write, each after those that it refers to
/// @param settings the settings to write, by subject; the empty name has those of the registry
/// @param warnings the differences between the registries that will remain
public record SchemaImportPlan(
        Purpose purpose,
        RegistryExport source,
        int nextId,
        List<SchemaVersion> versions,
        Map<String, SchemaSettings> settings,
        List<String> warnings) {
    /// A plan that changes nothing.
    public static final SchemaImportPlan EMPTY =
            new SchemaImportPlan(
                    Purpose.IMPORT, RegistryExport.EMPTY, 0, List.of(), Map.of(), List.of());

    /// The origin of the export, which decides how differences between the registries are resolved.
    public enum Purpose {
        /// A running registry. Its version numbers must be free, and its soft deletions are copied.
        IMPORT,
        /// A backup of another cluster. A version whose number is taken gets another one.
        RESTORE,
        /// A backup of this cluster, whose ids therefore cannot belong to other schemas.
        RESTORE_IN_PLACE
    }

    /// Returns the sizes of the export and of the changes, as one line.
    public String summary() {
        return "schema versions: %d, new or changed: %d"
                .formatted(source.versions().size(), versions.size());
    }
}
