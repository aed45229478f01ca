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
import dev.weir.schema.text.BoundedJson;

import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Schema;

import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// An Avro schema with its references. Immutable and thread-safe.
///
/// A payload is one value in Avro's binary encoding. If the whole schema is `bytes`, the payload is
/// those bytes without a length, as Confluent's serializers write it.
///
/// Parsing calls the internal method `Parser.parseInternal`, so check it when you upgrade Apache
/// Avro.
///
/// Apache Avro prints the alias `.Name` as `Name`. In a stored text, a type with a namespace
/// therefore cannot have an alias without one.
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
    /// @throws InvalidSchemaException also if two of them define a type differently
    /// @throws WorkBudget.ExceededException if the budget is used up
    public static ParsedSchema parse(SchemaSource source, WorkBudget budget)
            throws InvalidSchemaException {
        return parse(source.text(), source.dependencies(), false, budget);
    }

    @SuppressWarnings("deprecation") // No other method prints a schema without its references.
    private static AvroSchema parse(
            String text,
            List<SchemaSource.Dependency> dependencies,
            boolean isCanonical,
            WorkBudget budget)
            throws InvalidSchemaException {
        BoundedParseContext context = new BoundedParseContext(budget);
        Schema.Parser parser = new Schema.Parser(context).setValidateDefaults(false);
        long startSteps = budget.spentSteps();
        String location = "";
        try {
            Set<String> parsedTexts = new HashSet<>();
            for (SchemaSource.Dependency dependency : dependencies) {
                location = "in the reference " + dependency.name() + ": ";
                context.startDocument(dependency.origin().target());
                if (parsedTexts.add(dependency.text())) {
                    // Unlike parse, this does not link all earlier references again.
                    parser.parseInternal(SchemaPreprocessor.prepare(dependency.text(), budget));
                }
            }
            location = "";
            context.startDocument("this schema");
            Collection<Schema> referenced = parser.getTypes().values();
            String prepared = SchemaPreprocessor.prepare(text, budget);
            long typesBytes = Long.BYTES * (budget.spentSteps() - startSteps);
            Schema schema = parser.parse(prepared);
            String canonical = schema.toString(referenced, false);
            if (context.hasForwardReference() && !isCanonical) {
                // Printing has moved definitions, and the stored text must be within the limits
                // too.
                return parse(canonical, dependencies, true, budget);
            }
            return new AvroSchema(
                    new AvroType(schema),
                    canonical,
                    Normalizer.normalize(canonical, budget),
                    typesBytes);
        } catch (WorkBudget.ExceededException e) {
            throw e;
        } catch (InvalidSchemaException | AvroRuntimeException e) {
            throw new InvalidSchemaException(location + e.getMessage());
        } catch (RuntimeException e) {
            budget.rethrowIfAborted();
            // The library does not check attributes such as "order" before it converts them.
            throw new InvalidSchemaException(
                    location + "an attribute is invalid: " + e.getMessage());
        } catch (StackOverflowError e) {
            throw new InvalidSchemaException(location + "recursive types are nested too deeply");
        }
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

    /// Returns the normalized text with each referenced type defined at its first use, as in the
    /// schema of a generated class.
    ///
    /// @throws InvalidSchemaException if that text exceeds the limits of a single schema
    public String inlinedText(WorkBudget budget) throws InvalidSchemaException {
        try {
            return Normalizer.normalize(root.schema.toString(), budget);
        } catch (AvroRuntimeException | StackOverflowError e) {
            throw new InvalidSchemaException("the referenced types are nested too deeply");
        }
    }

    @Override
    public long memoryBytes() {
        return typesBytes + 2L * canonicalText.length() + 2L * normalizedText.length();
    }

    @Override
    public List<Incompatibility> checkCanRead(ParsedSchema writer, WorkBudget budget) {
        return CompatibilityChecker.check(
                root.schema, ((AvroSchema) writer).root.schema, root.rootPath(), budget);
    }

    @Override
    public List<String> recordNames(ByteBuffer payload) {
        return List.of(SchemaTypes.isNamed(root.schema) ? root.label() : "");
    }

    @Override
    public void validate(ByteBuffer payload, WorkBudget budget) throws InvalidDataException {
        if (root.kind == Schema.Type.BYTES) {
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
