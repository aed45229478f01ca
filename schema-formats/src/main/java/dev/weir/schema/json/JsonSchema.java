// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/// A parsed JSON schema. Its payloads are JSON documents in UTF-8. Immutable and thread-safe.
public final class JsonSchema implements ParsedSchema {

    private final String canonicalText;
    private final String normalizedText;
    private final String title;
    private final Subschema root;
    private final boolean needsNewerDraft;
    private final long memoryBytes;

    private JsonSchema(
            JsonNode document, Subschema root, DraftInference inference, long parseSteps) {
        this.canonicalText = escapeLoneSurrogates(BoundedJson.print(document));
        this.normalizedText = escapeLoneSurrogates(BoundedJson.printSorted(document));
        this.title = document.path("title").asText("");
        this.root = root;
        this.needsNewerDraft = !document.has("$schema") && inference.selectsNewerDraft();
        this.memoryBytes = 4_096 + 8 * parseSteps + 4L * canonicalText.length();
    }

    /// Parses a schema. A `$ref` can name only a part of the source or a draft's meta-schema.
    ///
    /// @throws WorkBudget.ExceededException if the budget is used up
    public static ParsedSchema parse(SchemaSource source, WorkBudget budget)
            throws InvalidSchemaException {
        long stepsBefore = budget.spentSteps();
        var resolver = new ReferenceResolver(source, budget);
        var inference = new DraftInference();
        List<Subschema> subschemas = SubschemaReader.read(resolver, inference, budget);
        ValidatorCompiler.compile(subschemas, budget);
        return new JsonSchema(
                resolver.root().json(),
                subschemas.getFirst(),
                inference,
                budget.spentSteps() - stepsBefore);
    }

    @Override
    public SchemaType type() {
        return SchemaType.JSON;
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
    public Optional<String> textWithInferredDraft() {
        // Such a schema has a keyword, so its text is an object that is not empty.
        return needsNewerDraft
                ? Optional.of(
                        "{\"$schema\":\"" + DraftInference.URI + "\"," + canonicalText.substring(1))
                : Optional.empty();
    }

    @Override
    public long memoryBytes() {
        return memoryBytes;
    }

    @Override
    public List<Incompatibility> checkCanRead(ParsedSchema writer, WorkBudget budget) {
        return CompatibilityChecker.compare(root, ((JsonSchema) writer).root, budget);
    }

    @Override
    public List<String> recordNames(ByteBuffer payload) {
        return List.of(title);
    }

    @Override
    public void validate(ByteBuffer payload, WorkBudget budget) throws InvalidDataException {
        Evaluation.validate(
                root, BoundedJson.read(payload, SchemaLimits.MAX_DEPTH, budget), budget);
    }

    /// Does not validate, so that a user can inspect a record that violates its schema.
    @Override
    public String toJson(ByteBuffer payload, int maxChars, WorkBudget budget)
            throws InvalidDataException {
        return print(BoundedJson.read(payload, SchemaLimits.MAX_DEPTH, budget), maxChars);
    }

    @Override
    public byte[] fromJson(String json, String messageType, int maxBytes, WorkBudget budget)
            throws InvalidDataException {
        byte[] payload =
                print(BoundedJson.read(json, SchemaLimits.MAX_DEPTH, budget), maxBytes)
                        .getBytes(StandardCharsets.UTF_8);
        if (payload.length > maxBytes) {
            throw new InvalidDataException(
                    "the payload is longer than the limit of " + maxBytes + " bytes");
        }
        validate(ByteBuffer.wrap(payload), budget);
        return payload;
    }

    private static String print(JsonNode value, int maxChars) throws InvalidDataException {
        var text = new BoundedJson.LimitedWriter(maxChars);
        try {
            try (JsonGenerator out = BoundedJson.generator(text)) {
                BoundedJson.write(value, false, out);
            }
            String printed = text.toString();
            String escaped = escapeLoneSurrogates(printed);
            text.checkCapacity((long) escaped.length() - printed.length());
            return escaped;
        } catch (IOException e) {
            throw new InvalidDataException(String.valueOf(e.getMessage()));
        }
    }

    /// Escapes the characters that an encoder for UTF-8 would replace with question marks.
    private static String escapeLoneSurrogates(String json) {
        if (json.codePoints().noneMatch(JsonSchema::isSurrogate)) {
            return json;
        }
        var escaped = new StringBuilder();
        json.codePoints()
                .forEach(
                        c ->
                                escaped.append(
                                        isSurrogate(c)
                                                ? "\\u" + Integer.toHexString(c)
                                                : Character.toString(c)));
        return escaped.toString();
    }

    private static boolean isSurrogate(int codePoint) {
        return codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE;
    }
}
