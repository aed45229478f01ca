// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaSource.Dependency;
import dev.weir.schema.SchemaSource.Reference;
import dev.weir.schema.WorkBudget;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Chooses one registered version for each import path of a Protobuf schema. Not thread-safe.
///
/// A schema's direct and indirect references can name different versions for the same path, but
/// generated code has only one file with that path. A file's own reference therefore replaces the
/// earlier versions of the same subject that its imports refer to. Any other two files with one
/// path must have the same text.
final class ImportVersions {
    private final SchemaSource source;
    private final WorkBudget budget;
    private final Map<String, Reference> chosen = new HashMap<>();
    private final Set<Dependency> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    /// A description of each replacement by its import path, for error messages.
    private final Map<String, String> replacements = new HashMap<>();

    /// @throws InvalidSchemaException if two references with one path conflict
    ImportVersions(SchemaSource source, WorkBudget budget) throws InvalidSchemaException {
        this.source = source;
        this.budget = budget;
        choose(source.references(), Map.of());
    }

    /// @param outer the references of the files that lead to this one; for each path, the outermost
    private void choose(List<Reference> references, Map<String, Reference> outer)
            throws InvalidSchemaException {
        budget.spend(outer.size() + 8L * references.size());
        var scope = new HashMap<>(outer);
        references.forEach(each -> scope.putIfAbsent(each.name(), each));
        for (var own : references) {
            var used = outer.getOrDefault(own.name(), own);
            if (used.subject().equals(own.subject()) && used.version() > own.version()) {
                replacements.put(own.name(), used.target() + " replaces version " + own.version());
            } else {
                used = own;
            }
            var dependency = source.find(used).orElse(null);
            if (dependency == null) {
                continue;
            }
            var first = chosen.putIfAbsent(used.name(), used);
            if (first != null && !first.hasSameTarget(used)) {
                budget.spend(dependency.text().length() / 64);
                if (!source.find(first).orElseThrow().text().equals(dependency.text())) {
                    throw conflict(first, used);
                }
            }
            if (visited.add(dependency)) {
                choose(dependency.references(), scope);
            }
        }
    }

    private static InvalidSchemaException conflict(Reference first, Reference second) {
        return new InvalidSchemaException(
                "the import \"%s\" is both %s and %s, but Protobuf allows one file for a path; %s"
                        .formatted(
                                first.name(),
                                first.target(),
                                second.target(),
                                first.subject().equals(second.subject())
                                        ? "give this schema a reference with that name to the later"
                                                + " version"
                                        : "use one subject, or give the files different paths"));
    }

    /// Loads the chosen files, each after those that it imports.
    void addTo(FileLoader loader) throws InvalidSchemaException {
        var files = source.flatten(first -> chosen.getOrDefault(first.name(), first));
        for (var file : files.dependencies()) {
            try {
                loader.addReference(file.name(), file.text());
            } catch (InvalidSchemaException e) {
                var message = new StringBuilder(String.valueOf(e.getMessage()));
                for (var each : source.find(file.origin()).orElseThrow().references()) {
                    if (replacements.containsKey(each.name())) {
                        message.append("; in its import \"").append(each.name()).append("\", ");
                        message.append(replacements.get(each.name()));
                    }
                }
                throw new InvalidSchemaException(message.toString());
            }
        }
    }

    /// Checks that the files whose types `root` can use agree on each type. The library would take
    /// any one of the definitions.
    void requireDistinctTypes(FileDescriptor root) throws InvalidSchemaException {
        var types = new HashMap<String, GenericDescriptor>();
        var files = new HashSet<FileDescriptor>();
        var pending = new ArrayDeque<>(root.getDependencies());
        while (!pending.isEmpty()) {
            var file = pending.remove();
            if (!files.add(file)) {
                continue;
            }
            pending.addAll(file.getPublicDependencies());
            var declared = new ArrayList<GenericDescriptor>(file.getMessageTypes());
            declared.addAll(file.getEnumTypes());
            budget.spend(1L + declared.size());
            for (var type : declared) {
                var first = types.putIfAbsent(type.getFullName(), type);
                if (first != null && !first.toProto().equals(type.toProto())) {
                    throw new InvalidSchemaException(
                            "the type %s differs between %s and %s; import only one of them"
                                    .formatted(
                                            type.getFullName(),
                                            describe(first.getFile()),
                                            describe(file)));
                }
            }
        }
    }

    private String describe(FileDescriptor file) {
        var reference = chosen.get(file.getName());
        return "\"%s\" (%s)"
                .formatted(file.getName(), reference == null ? "built in" : reference.target());
    }
}
