// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.parser;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.avro.AvroSchema;
import dev.weir.schema.json.JsonSchema;
import dev.weir.schema.protobuf.ProtobufSchema;
import dev.weir.schema.text.BoundedJson;

/// Parses schemas of all formats. Thread-safe.
///
/// The JVM loads a format's libraries when the first schema of that format is parsed. That can take
/// a second, so event loops must not parse.
public final class SchemaParser {

    private SchemaParser() {}

    /// Parses a schema, and resolves the names that it uses among the source's dependencies.
    ///
    /// @throws WorkBudget.ExceededException if the budget is used up
    public static ParsedSchema parse(SchemaSource source, WorkBudget budget)
            throws InvalidSchemaException {
        return switch (source.type()) {
            case AVRO -> AvroSchema.parse(source, budget);
            case PROTOBUF -> ProtobufSchema.parse(source, budget);
            case JSON -> JsonSchema.parse(source, budget);
        };
    }

    /// Returns JSON without white space and with sorted properties, and any other text unchanged.
    /// This identifies a schema that [#parse] refuses, however a client has formatted it.
    public static String withoutLayout(String text, WorkBudget budget) {
        try {
            return BoundedJson.printSorted(BoundedJson.readSchema(text, budget));
        } catch (InvalidSchemaException | WorkBudget.ExceededException e) {
            return text;
        }
    }
}
