// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema;

import java.util.List;

/// The text of a schema, together with the texts of all schemas that it refers to.
///
/// @param text the schema. For Protobuf, a `.proto` file or a `FileDescriptorProto` in Base64
/// @param dependencies the direct and indirect references, with distinct names, each after the
///   schemas that it refers to itself
public record SchemaSource(SchemaType type, String text, List<Dependency> dependencies) {

    /// A referenced schema.
    ///
    /// @param name the name by which other schemas refer to it: a full type name in Avro, an import
    ///   path in Protobuf, and the URL of a `$ref` in JSON Schema
    public record Dependency(String name, String text) {}

    public SchemaSource {
        dependencies = List.copyOf(dependencies);
    }

    /// Creates a source without references.
    public SchemaSource(SchemaType type, String text) {
        this(type, text, List.of());
    }
}
