// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Reads a client's JSON into a Jackson tree, and prints JSON, in bounded time and memory.
///
/// The input must be exactly one value. A number with a fraction or an exponent becomes an exact
/// `DecimalNode`, except for negative zero, which only a `DoubleNode` can hold. Property names are
/// neither interned nor cached. The static methods are thread-safe.
public final class BoundedJson {

    /// The most digits of a number, and the largest magnitude of its scale. Arithmetic on a number
    /// such as `1e999999999` would otherwise take minutes.
    public static final int MAX_NUMBER_DIGITS = 1000;

    /// The deepest nesting of a schema's text. One level of types takes up to four levels of JSON.
    public static final int MAX_SCHEMA_DEPTH = 4 * SchemaLimits.MAX_DEPTH + 4;

    /// The most heap that a tree may take, whatever the budget. It is the same on every node.
    private static final long MAX_TREE_BYTES = 48L << 20;

    private static final int BYTES_PER_STEP = 8;
    private static final int VALUE_BYTES = 32;
    private static final int STRING_BYTES = 40;
    private static final int PROPERTY_BYTES = 48 + STRING_BYTES;
    private static final int CONTAINER_BYTES = 136;

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
                    .disable(StreamWriteFeature.AUTO_CLOSE_CONTENT)
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxNumberLength(MAX_NUMBER_DIGITS)
                                    .maxNameLength(StreamReadConstraints.DEFAULT_MAX_STRING_LEN)
                                    .build())
                    .build();

    /// A deviation from strict JSON that a caller accepts.
    public enum Leniency {
        /// Comments as in Java.
        COMMENTS,
        /// A repeated property, of which the last value counts.
        DUPLICATE_PROPERTIES
    }

    private final JsonParser parser;
    private final int maxDepth;
    private final boolean allowsDuplicates;
    private final WorkBudget budget;
    private long treeBytes;

    private BoundedJson(
            JsonParser parser, int maxDepth, boolean allowsDuplicates, WorkBudget budget) {
        this.parser = parser;
        this.maxDepth = maxDepth;
        this.allowsDuplicates = allowsDuplicates;
        this.budget = budget;
    }

    /// Reads a schema's text, nested up to [#MAX_SCHEMA_DEPTH].
    public static JsonNode readSchema(String text, WorkBudget budget, Leniency... leniencies)
            throws InvalidSchemaException {
        try {
            budget.spend(text.length() / BYTES_PER_STEP);
            return readTree(new StringReader(text), MAX_SCHEMA_DEPTH, budget, List.of(leniencies));
        } catch (InvalidDataException e) {
            throw new InvalidSchemaException(String.valueOf(e.getMessage()));
        }
    }

    /// Reads text. Spends at least one step for each 8 bytes of heap that the tree takes.
    ///
    /// @param maxDepth the most arrays and objects around a value, at most 1,000
    /// @throws InvalidDataException if the text is malformed or exceeds a limit
    public static JsonNode read(
            String text, int maxDepth, WorkBudget budget, Leniency... leniencies)
            throws InvalidDataException {
        budget.spend(text.length() / BYTES_PER_STEP);
        return readTree(new StringReader(text), maxDepth, budget, List.of(leniencies));
    }

    /// Reads UTF-8 from the buffer's position to its limit, and leaves the position unchanged.
    ///
    /// @param maxDepth the most arrays and objects around a value, at most 1,000
    /// @throws InvalidDataException if the text is malformed or exceeds a limit
    public static JsonNode read(
            ByteBuffer utf8, int maxDepth, WorkBudget budget, Leniency... leniencies)
            throws InvalidDataException {
        budget.spend(utf8.remaining() / BYTES_PER_STEP);
        Reader text =
                new InputStreamReader(
                        new ByteBufferBackedInputStream(utf8.duplicate()),
                        StandardCharsets.UTF_8.newDecoder());
        return readTree(text, maxDepth, budget, List.of(leniencies));
    }

    private static JsonNode readTree(
            Reader text, int maxDepth, WorkBudget budget, List<Leniency> leniencies)
            throws InvalidDataException {
        try (JsonParser parser = FACTORY.createParser(text)) {
            parser.configure(
                    JsonParser.Feature.ALLOW_COMMENTS, leniencies.contains(Leniency.COMMENTS));
            boolean allowsDuplicates = leniencies.contains(Leniency.DUPLICATE_PROPERTIES);
            return new BoundedJson(parser, maxDepth, allowsDuplicates, budget).document();
        } catch (CharacterCodingException e) {
            throw new InvalidDataException("invalid JSON: the text is not valid UTF-8");
        } catch (IOException e) {
            throw new InvalidDataException("invalid JSON: " + e.getMessage());
        }
    }

    private JsonNode document() throws IOException, InvalidDataException {
        try {
            if (parser.nextToken() == null) {
                throw invalid("the text is empty");
            }
            JsonNode root = value(0);
            if (parser.nextToken() != null) {
                throw invalid("more text follows the first value");
            }
            return root;
        } catch (JsonProcessingException e) {
            // Jackson appends the names of its own settings, which a client cannot change.
            throw invalid(
                    e.getOriginalMessage()
                            .replaceFirst(" \\((start marker|for \\w+ starting) at .*", "")
                            .replaceFirst(", from `[^`]*`|: enable `.*", ""));
        } catch (NumberFormatException e) {
            throw invalid("the exponent of a number is out of range");
        }
    }

    private JsonNode value(int depth) throws IOException, InvalidDataException {
        reserve(VALUE_BYTES);
        return switch (parser.currentToken()) {
            case START_OBJECT -> object(enter(depth));
            case START_ARRAY -> array(enter(depth));
            case VALUE_STRING -> {
                reserve(STRING_BYTES + 2L * parser.getTextLength());
                yield NODES.textNode(parser.getText());
            }
            case VALUE_NUMBER_INT -> integer();
            case VALUE_NUMBER_FLOAT -> decimal();
            case VALUE_TRUE, VALUE_FALSE -> NODES.booleanNode(parser.getBooleanValue());
            case VALUE_NULL -> NODES.nullNode();
            default -> throw invalid("expected a value");
        };
    }

    private int enter(int depth) throws InvalidDataException {
        if (depth >= maxDepth) {
            throw invalid("values are nested more than " + maxDepth + " levels deep");
        }
        reserve(CONTAINER_BYTES);
        return depth + 1;
    }

    private JsonNode object(int depth) throws IOException, InvalidDataException {
        ObjectNode object = NODES.objectNode();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String name = parser.currentName();
            reserve(PROPERTY_BYTES + 2L * name.length());
            parser.nextToken();
            if (object.replace(name, value(depth)) != null && !allowsDuplicates) {
                throw invalid("the property \"" + name + "\" occurs twice");
            }
        }
        return object;
    }

    private JsonNode array(int depth) throws IOException, InvalidDataException {
        ArrayNode array = NODES.arrayNode();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            array.add(value(depth));
        }
        return array;
    }

    private JsonNode integer() throws IOException, InvalidDataException {
        return switch (parser.getNumberType()) {
            case INT -> NODES.numberNode(parser.getIntValue());
            case LONG -> NODES.numberNode(parser.getLongValue());
            default -> {
                reserveBigNumber();
                yield NODES.numberNode(parser.getBigIntegerValue());
            }
        };
    }

    private JsonNode decimal() throws IOException, InvalidDataException {
        reserveBigNumber();
        BigDecimal number = parser.getDecimalValue();
        if (Math.abs((long) number.scale()) > MAX_NUMBER_DIGITS) {
            throw invalid("the exponent of " + parser.getText() + " is out of range");
        }
        boolean isNegativeZero = number.signum() == 0 && parser.getText().startsWith("-");
        return isNegativeZero ? NODES.numberNode(-0.0) : DecimalNode.valueOf(number);
    }

    private void reserveBigNumber() throws IOException, InvalidDataException {
        reserve(VALUE_BYTES + 4L * parser.getTextLength());
    }

    private void reserve(long sizeBytes) throws InvalidDataException {
        budget.spend(Math.ceilDiv(sizeBytes, BYTES_PER_STEP));
        treeBytes += sizeBytes;
        if (treeBytes > MAX_TREE_BYTES) {
            throw new InvalidDataException(
                    "the JSON needs more than "
                            + (MAX_TREE_BYTES >> 20)
                            + " MiB of memory to be read; split it into smaller documents");
        }
    }

    private InvalidDataException invalid(String reason) {
        JsonLocation location = parser.currentLocation();
        return new InvalidDataException(
                "invalid JSON at line %s, column %s: %s"
                        .formatted(location.getLineNr(), location.getColumnNr(), reason));
    }

    /// Prints a tree without white space, with the properties in their own order.
    public static String print(JsonNode tree) {
        return printTree(tree, false);
    }

    /// Prints a tree without white space, with the properties of every object sorted by name.
    public static String printSorted(JsonNode tree) {
        return printTree(tree, true);
    }

    private static String printTree(JsonNode tree, boolean sorted) {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = generator(text)) {
            write(tree, sorted, out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /// Returns a generator that prints on one line. It buffers its output until it is closed.
    public static JsonGenerator generator(Writer out) throws IOException {
        return FACTORY.createGenerator(out);
    }

    /// Writes a tree to a generator, optionally with the properties sorted by name.
    public static void write(JsonNode tree, boolean sorted, JsonGenerator out) throws IOException {
        switch (tree.getNodeType()) {
            case OBJECT -> {
                List<Map.Entry<String, JsonNode>> properties = new ArrayList<>(tree.properties());
                if (sorted) {
                    properties.sort(Map.Entry.comparingByKey());
                }
                out.writeStartObject();
                for (Map.Entry<String, JsonNode> property : properties) {
                    out.writeFieldName(property.getKey());
                    write(property.getValue(), sorted, out);
                }
                out.writeEndObject();
            }
            case ARRAY -> {
                out.writeStartArray();
                for (JsonNode item : tree) {
                    write(item, sorted, out);
                }
                out.writeEndArray();
            }
            case NUMBER -> out.writeNumber(tree.asText());
            case BOOLEAN -> out.writeBoolean(tree.booleanValue());
            case NULL -> out.writeNull();
            default -> out.writeString(tree.asText());
        }
    }

    /// Collects text up to a limit, and returns it from [#toString]. A write beyond the limit
    /// throws an `IOException` with a message for the client. Not thread-safe.
    public static final class LimitedWriter extends Writer {

        private final StringBuilder text = new StringBuilder();
        private final int maxChars;

        public LimitedWriter(int maxChars) {
            this.maxChars = maxChars;
        }

        @Override
        public void write(char[] chars, int offset, int length) throws IOException {
            checkCapacity(length);
            text.append(chars, offset, length);
        }

        @Override
        public void write(String string, int offset, int length) throws IOException {
            checkCapacity(length);
            text.append(string, offset, offset + length);
        }

        /// Throws if `chars` more characters would exceed the limit.
        public void checkCapacity(long chars) throws IOException {
            if (chars > maxChars - text.length()) {
                throw new IOException(
                        "the JSON is longer than the limit of " + maxChars + " characters");
            }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}

        @Override
        public String toString() {
            return text.toString();
        }
    }
}
