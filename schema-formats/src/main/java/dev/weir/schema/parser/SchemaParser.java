// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.parser;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.avro.AvroSchema;
import dev.weir.schema.json.JsonSchema;
import dev.weir.schema.protobuf.ProtobufSchema;
import dev.weir.schema.text.BoundedJson;

import java.util.HashMap;

/// Parses schemas of all formats. Thread-safe.
///
/// The JVM loads a format's libraries when the first schema of that format is parsed. That can take
/// a second, so event loops must not parse.
public final class SchemaParser {

    private SchemaParser() {}

    /// Parses a schema that may already be stored. Each name is resolved with the references of the
    /// schema that uses it.
    ///
    /// A stored or imported schema can have conflicting references, which [#parseNew] refuses. The
    /// first reference with a name then applies throughout, as in Confluent's clients, because the
    /// existing records were written that way.
    ///
    /// @throws WorkBudget.ExceededException if the budget is used up
    public static ParsedSchema parse(SchemaSource source, WorkBudget budget)
            throws InvalidSchemaException {
        try {
            return parseFormat(source, budget);
        } catch (InvalidSchemaException refusal) {
            var flattened = source.flatten(first -> first);
            if (flattened.equals(source)) {
                throw refusal;
            }
            try {
                return parseFormat(flattened, budget);
            } catch (InvalidSchemaException _) {
                throw refusal;
            }
        }
    }

    /// Parses a schema that is about to be registered.
    ///
    /// @throws InvalidSchemaException also if the references give one name several definitions, and
    ///   the format cannot keep them apart
    /// @throws WorkBudget.ExceededException if the budget is used up
    public static ParsedSchema parseNew(SchemaSource source, WorkBudget budget)
            throws InvalidSchemaException {
        var byName = new HashMap<String, SchemaSource.Reference>();
        for (var each : source.references()) {
            var first = byName.putIfAbsent(each.name(), each);
            if (first != null && !first.hasSameTarget(each)) {
                throw new InvalidSchemaException(
                        "the reference \"%s\" names both %s and %s; remove one of them"
                                .formatted(each.name(), first.target(), each.target()));
            }
        }
        return source.type() == SchemaType.PROTOBUF
                ? ProtobufSchema.parseNew(source, budget)
                : parseFormat(source, budget);
    }

    private static ParsedSchema parseFormat(SchemaSource source, WorkBudget budget)
            throws InvalidSchemaException {
        return switch (source.type()) {
            case AVRO -> AvroSchema.parse(source, budget);
            case PROTOBUF -> ProtobufSchema.parse(source, budget);
            case JSON -> JsonSchema.parse(source, budget);
        };
    }

    /// Returns the normalized text that a client sends for a schema if it omits the references.
    /// Avro then defines the referenced types inline. The other formats keep their text, which is
    /// valid only if it needs no reference, as with an import of a built-in Protobuf file.
    ///
    /// @throws InvalidSchemaException if that text exceeds the limits of a single schema
    public static String withoutReferences(ParsedSchema schema, WorkBudget budget)
            throws InvalidSchemaException {
        return schema instanceof AvroSchema avro
                ? avro.inlinedText(budget)
                : schema.normalizedText();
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
