// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.schema.SchemaType;

import java.util.List;

/// The content of a schema. All components are part of its identity.
///
/// @param metadataJson Confluent's `metadata` object, or empty
/// @param ruleSetJson the same for `ruleSet`
public record SchemaDefinition(
        SchemaType type,
        String text,
        List<Reference> references,
        String metadataJson,
        String ruleSetJson) {

    /// A dependency on another registered schema.
    ///
    /// @param name the Avro type name, Protobuf import path or JSON Schema `$ref` in the text
    /// @param version in a request, -1 selects the version that is the latest at that time
    public record Reference(String name, String subject, int version) {}

    public SchemaDefinition {
        references = List.copyOf(references);
    }

    /// Creates a definition without references, metadata and rules.
    public SchemaDefinition(SchemaType type, String text) {
        this(type, text, List.of(), "", "");
    }

    /// Returns whether there is metadata or a rule set, even an empty one.
    public boolean hasContract() {
        return !metadataJson.isEmpty() || !ruleSetJson.isEmpty();
    }

    /// Returns a copy with other metadata and rules.
    public SchemaDefinition withContract(String metadata, String ruleSet) {
        return new SchemaDefinition(type, text, references, metadata, ruleSet);
    }
}
