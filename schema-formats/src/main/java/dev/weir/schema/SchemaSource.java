// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// The text of a schema, together with all schemas that it refers to directly or indirectly.
///
/// The name of a reference has a meaning only in the schema that has the reference. Two schemas of
/// one source can therefore use one name for different versions or subjects.
///
/// @param text the schema. For Protobuf, a `.proto` file or a `FileDescriptorProto` in Base64
/// @param references the schema's own references
/// @param dependencies the referenced versions, each after those that it refers to itself
public record SchemaSource(
        SchemaType type, String text, List<Reference> references, List<Dependency> dependencies) {

    /// A name that a schema gives to a registered version.
    ///
    /// @param name a full type name in Avro, an import path in Protobuf, and the URL of a `$ref` in
    ///   JSON Schema
    public record Reference(String name, String subject, int version) {

        public boolean hasSameTarget(Reference other) {
            return version == other.version && subject.equals(other.subject);
        }

        /// Describes the version for error messages.
        public String target() {
            return "version " + version + " of subject \"" + subject + "\"";
        }
    }

    /// A referenced schema.
    ///
    /// @param origin the first reference that leads to it
    /// @param references its own references
    public record Dependency(Reference origin, String text, List<Reference> references) {

        public Dependency {
            references = List.copyOf(references);
        }

        /// Creates a schema without references, as the first version of the subject `name`.
        public Dependency(String name, String text) {
            this(new Reference(name, name, 1), text, List.of());
        }

        public String name() {
            return origin.name();
        }
    }

    public SchemaSource {
        references = List.copyOf(references);
        dependencies = List.copyOf(dependencies);
    }

    /// Creates a source that refers directly to each of its dependencies.
    public SchemaSource(SchemaType type, String text, List<Dependency> dependencies) {
        this(type, text, dependencies.stream().map(Dependency::origin).toList(), dependencies);
    }

    /// Creates a source without references.
    public SchemaSource(SchemaType type, String text) {
        this(type, text, List.of());
    }

    /// Creates a source by following its references.
    ///
    /// @param loader returns the version that a reference names, or nothing if it does not exist.
    ///   It is called once for each version, and must limit their number by throwing
    public static SchemaSource load(
            SchemaType type,
            String text,
            List<Reference> references,
            Function<Reference, Optional<Dependency>> loader) {
        var dependencies = new ArrayList<Dependency>();
        collect(references, Reference::target, loader, new HashSet<>(), dependencies);
        return new SchemaSource(type, text, references, dependencies);
    }

    /// Returns a source with the same references and another text.
    public SchemaSource withText(String other) {
        return new SchemaSource(type, other, references, dependencies);
    }

    /// Returns the version that a reference names, or nothing if it does not exist.
    public Optional<Dependency> find(Reference reference) {
        return dependencies.stream()
                .filter(each -> each.origin().hasSameTarget(reference))
                .findFirst();
    }

    /// Returns a source that has one version for each name, and refers to all of them directly.
    ///
    /// @param choice is given the first reference with a name, in depth-first order, and returns
    ///   the reference that the name stands for
    public SchemaSource flatten(Function<Reference, Reference> choice) {
        var chosen = new ArrayList<Dependency>();
        collect(
                references,
                Reference::name,
                choice.andThen(
                        each -> find(each).map(to -> new Dependency(each, to.text, to.references))),
                new HashSet<>(),
                chosen);
        chosen.replaceAll(each -> new Dependency(each.origin, each.text, List.of()));
        return new SchemaSource(type, text, chosen);
    }

    private static void collect(
            List<Reference> references,
            Function<Reference, String> key,
            Function<Reference, Optional<Dependency>> loader,
            Set<String> visited,
            List<Dependency> found) {
        for (var reference : references) {
            if (visited.add(key.apply(reference))) {
                loader.apply(reference)
                        .ifPresent(
                                dependency -> {
                                    collect(dependency.references, key, loader, visited, found);
                                    found.add(dependency);
                                });
            }
        }
    }
}
