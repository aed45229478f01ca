// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaVersion;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The number that a version of one registry has, or will get, in another.
///
/// Schema ids are never reused, but version numbers are, after a permanent deletion. Records name
/// only the id. A version whose number is taken therefore becomes a further, soft-deleted version
/// of its subject, and the references to it are changed to match.
///
/// @param isPresent whether the other registry already has `target`
record VersionPlacement(SchemaVersion source, SchemaVersion target, boolean isPresent) {
    private record SubjectSchema(String subject, int id) {
        static SubjectSchema of(SchemaVersion version) {
            return new SubjectSchema(version.getSubject(), version.getId());
        }
    }

    /// Places all versions of `source`, in their order.
    static List<VersionPlacement> of(RegistryExport source, RegistryExport target) {
        var byKey = new HashMap<VersionKey, SchemaVersion>();
        var bySchema = new HashMap<SubjectSchema, SchemaVersion>();
        for (var each : target.versions()) {
            byKey.put(VersionKey.of(each), each);
            bySchema.put(SubjectSchema.of(each), each);
        }
        var lastNumbers = new HashMap<String, Integer>();
        Stream.concat(source.versions().stream(), target.versions().stream())
                .forEach(
                        each -> lastNumbers.merge(each.getSubject(), each.getVersion(), Math::max));
        var byId = target.byId();
        var newNumbers = new HashMap<VersionKey, Integer>();
        var placements = new ArrayList<VersionPlacement>();
        for (var version : source.versions()) {
            var present = byKey.get(VersionKey.of(version));
            boolean isTaken = present != null && present.getId() != version.getId();
            if (isTaken) {
                present = bySchema.get(SubjectSchema.of(version));
            }
            var placed = present;
            if (placed == null) {
                var known = byId.get(version.getId());
                var added =
                        version.toBuilder()
                                .setDefinition(
                                        known == null
                                                ? renumber(version.getDefinition(), newNumbers)
                                                : known.getDefinition());
                if (isTaken) {
                    added.setVersion(lastNumbers.merge(version.getSubject(), 1, Integer::sum))
                            .setDeleted(true);
                }
                placed = added.build();
            }
            newNumbers.put(VersionKey.of(version), placed.getVersion());
            placements.add(new VersionPlacement(version, placed, present != null));
        }
        return placements;
    }

    private static SchemaDefinition renumber(
            SchemaDefinition definition, Map<VersionKey, Integer> numbers) {
        var changed = definition.toBuilder().clearReferences();
        for (var each : definition.getReferencesList()) {
            changed.addReferences(
                    each.toBuilder()
                            .setVersion(
                                    numbers.getOrDefault(VersionKey.of(each), each.getVersion())));
        }
        return changed.build();
    }

    boolean isRenumbered() {
        return source.getVersion() != target.getVersion();
    }
}
