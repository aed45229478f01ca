// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.avro.AvroType.Kind;
import dev.weir.schema.text.BoundedJson;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;

/// An Avro schema with its references. Immutable and thread-safe.
///
/// A payload is one value in Avro's binary encoding. If the whole schema is `bytes`, the payload is
/// those bytes without a length, as Confluent's serializers write it.
public final class AvroSchema implements ParsedSchema {

    private final AvroType root;
    private final String canonicalText;
    private final String normalizedText;
    private final long typesBytes;

    private AvroSchema(
            AvroType root, String canonicalText, String normalizedText, long typesBytes) {
        this.root = root;
        this.canonicalText = canonicalText;
        this.normalizedText = normalizedText;
        this.typesBytes = typesBytes;
    }

    /// Parses a schema, which may use every named type that its dependencies define.
    ///
    /// @throws WorkBudget.ExceededException if the budget is used up
    public static ParsedSchema parse(SchemaSource source, WorkBudget budget)
            throws InvalidSchemaException {
        TypeParser parser = new TypeParser(budget);
        for (SchemaSource.Dependency dependency : source.dependencies()) {
            try {
                parser.parse(dependency.text());
            } catch (InvalidSchemaException e) {
                throw new InvalidSchemaException(
                        "in the reference " + dependency.name() + ": " + e.getMessage());
            }
        }
        Set<String> referencedNames = parser.definedNames();
        TypeParser.Document document = parser.parse(source.text());
        String canonical = SchemaPrinter.print(document, referencedNames, false, budget);
        String normalized = SchemaPrinter.print(document, referencedNames, true, budget);
        return new AvroSchema(document.root(), canonical, normalized, parser.retainedBytes());
    }

    @Override
    public SchemaType type() {
        return SchemaType.AVRO;
    }

    @Override
    public String canonicalText() {
        return canonicalText;
    }

    @Override
    public String normalizedText() {
        return normalizedText;
    }

    @Override
    public long memoryBytes() {
        return typesBytes + 2L * canonicalText.length() + 2L * normalizedText.length();
    }

    @Override
    public List<Incompatibility> checkCanRead(ParsedSchema writer, WorkBudget budget) {
        return CompatibilityChecker.check(root, ((AvroSchema) writer).root, budget);
    }

    @Override
    public String recordName(ByteBuffer payload) {
        return root.name.full();
    }

    @Override
    public void validate(ByteBuffer payload, WorkBudget budget) throws InvalidDataException {
        if (root.kind == Kind.BYTES) {
            return;
        }
        try {
            PayloadValidator.validate(root, payload, budget);
        } catch (ValueException e) {
            throw e.toInvalidData(root);
        }
    }

    @Override
    public String toJson(ByteBuffer payload, int maxChars, WorkBudget budget)
            throws InvalidDataException {
        validate(payload.duplicate(), budget);
        try {
            return PayloadDecoder.toJson(root, payload, maxChars, budget);
        } catch (ValueException e) {
            throw e.toInvalidData(root);
        }
    }

    @Override
    public byte[] fromJson(String json, String messageType, int maxBytes, WorkBudget budget)
            throws InvalidDataException {
        JsonNode tree = BoundedJson.read(json, PayloadEncoder.MAX_JSON_DEPTH, budget);
        try {
            return PayloadEncoder.fromJson(root, tree, maxBytes, budget);
        } catch (ValueException e) {
            throw e.toInvalidData(root);
        }
    }
}
