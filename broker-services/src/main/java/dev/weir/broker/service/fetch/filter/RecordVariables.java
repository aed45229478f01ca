// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import com.google.common.primitives.UnsignedLong;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;

import dev.cel.common.types.CelType;
import dev.cel.common.types.ListType;
import dev.cel.common.types.MapType;
import dev.cel.common.types.NullableType;
import dev.cel.common.types.SimpleType;
import dev.cel.common.values.NullValue;
import dev.cel.runtime.CelVariableResolver;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedData;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.StringReader;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Provides the parts of one record as the variables of a filter expression. Not thread-safe.
///
/// A part is decoded when the expression first uses it. A filter on the key or the headers thus
/// works for values in any format, and does not pay for parsing them.
final class RecordVariables implements CelVariableResolver {

    static final String HEADER = "header";

    private static final CelType TEXT = NullableType.create(SimpleType.STRING);

    /// The type of each variable, by name.
    static final Map<String, CelType> TYPES =
            Map.ofEntries(
                    Map.entry("key", TEXT),
                    Map.entry("value", SimpleType.DYN),
                    Map.entry("value_text", TEXT),
                    Map.entry(HEADER, MapType.create(SimpleType.STRING, ListType.create(TEXT))),
                    Map.entry("offset", SimpleType.INT),
                    Map.entry("timestamp_ms", SimpleType.INT));

    /// Deeper documents are treated as not JSON. This also bounds the recursion here and in CEL.
    private static final int MAX_JSON_DEPTH = 255;

    /// Limits the JSON values and headers of a record, each of which takes up to 250 bytes of heap.
    private static final int MAX_VALUES = 50_000;

    /// The cost of creating one such value.
    private static final int VALUE_STEPS = 8;

    /// No 64-bit integer has more characters.
    private static final int MAX_INTEGER_LENGTH = 20;

    private final Record record;
    private final DecodedParts parts;
    private final StepCounter counter;

    /// The variables that were used. An empty entry could not be decoded.
    private final Map<String, Optional<Object>> decoded = new HashMap<>();

    private int values;
    private boolean hasUsedRawText;

    RecordVariables(Record record, DecodedParts parts, StepCounter counter) {
        this.record = record;
        this.parts = parts;
        this.counter = counter;
    }

    /// Returns the parts of a record that an expression with these identifiers reads.
    static DecodeScope partsOf(List<String> names) {
        return new DecodeScope(
                names.contains("key"),
                names.contains("value") || names.contains("value_text"),
                null);
    }

    /// Returns a variable, or empty for another name.
    ///
    /// @throws IllegalArgumentException if it cannot be decoded. CEL then fails the evaluation,
    ///   unless another operand of `&&` or `||` determines the result.
    @Override
    public Optional<Object> find(String name) {
        if (!TYPES.containsKey(name)) {
            return Optional.empty();
        }
        var variable = decoded.computeIfAbsent(name, this::decode);
        if (variable.isEmpty()) {
            throw new IllegalArgumentException("cannot decode the variable " + name);
        }
        return variable;
    }

    /// Returns whether the expression has used a variable that cannot be decoded.
    boolean hasUndecodable() {
        return decoded.containsValue(Optional.empty());
    }

    /// Returns whether the expression got the stored bytes as text, because decoding them with
    /// their schema had failed.
    boolean hasUsedRawText() {
        return hasUsedRawText;
    }

    private Optional<Object> decode(String name) {
        try {
            return Optional.of(
                    switch (name) {
                        case "key" -> decodedText(parts.key(), record.key());
                        case "value" -> value();
                        case "value_text" -> decodedText(parts.value(), record.value());
                        case HEADER -> headers();
                        case "offset" -> record.offset();
                        case "timestamp_ms" -> record.timestampMs();
                        default -> throw new IllegalStateException("unknown variable " + name);
                    });
        } catch (IOException malformed) {
            return Optional.empty();
        }
    }

    private Object value() throws IOException {
        var part = parts.value();
        var text = part != null && part.json() != null ? part.json() : text(record.value());
        var value = text instanceof String json ? parse(json) : NullValue.NULL_VALUE;
        // If the schema id is in a header, short binary data can look like a JSON number or string.
        hasUsedRawText |= part != null && part.json() == null && !(value instanceof Map);
        return value;
    }

    /// Removes the quotes of a JSON string, so that `key == "a"` also matches a key with a schema.
    private Object decodedText(@Nullable DecodedData part, @Nullable ByteBuffer raw)
            throws IOException {
        var json = part == null ? null : part.json();
        if (json != null) {
            return json.startsWith("\"") ? parse(json) : json;
        }
        var text = text(raw);
        hasUsedRawText |= part != null;
        return text;
    }

    private static Object text(@Nullable ByteBuffer bytes) throws CharacterCodingException {
        return bytes == null
                ? NullValue.NULL_VALUE
                : StandardCharsets.UTF_8.newDecoder().decode(bytes.duplicate()).toString();
    }

    /// Invalid UTF-8 becomes replacement characters, so that one binary header does not make the
    /// others undecodable.
    private Object headers() {
        var lists = new LinkedHashMap<String, List<Object>>();
        for (var header : record.headers()) {
            countValue();
            var bytes = header.value();
            Object value =
                    bytes == null
                            ? NullValue.NULL_VALUE
                            : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
            lists.computeIfAbsent(header.key(), _ -> new ArrayList<>(1)).add(value);
        }
        var views = new LinkedHashMap<String, Object>();
        lists.forEach((name, list) -> views.put(name, counter.counted(list)));
        return counter.counted(views);
    }

    private Object parse(String json) throws IOException {
        try (var reader = new JsonReader(new StringReader(json))) {
            reader.setStrictness(Strictness.STRICT);
            reader.setNestingLimit(MAX_JSON_DEPTH);
            var value = read(reader);
            if (reader.peek() != JsonToken.END_DOCUMENT) {
                throw new IOException("text follows the JSON value");
            }
            return value;
        }
    }

    private Object read(JsonReader reader) throws IOException {
        countValue();
        return switch (reader.peek()) {
            case BEGIN_OBJECT -> {
                var members = new LinkedHashMap<String, Object>();
                reader.beginObject();
                while (reader.hasNext()) {
                    members.put(reader.nextName(), read(reader));
                }
                reader.endObject();
                yield counter.counted(members);
            }
            case BEGIN_ARRAY -> {
                var elements = new ArrayList<Object>();
                reader.beginArray();
                while (reader.hasNext()) {
                    elements.add(read(reader));
                }
                reader.endArray();
                yield counter.counted(elements);
            }
            case STRING -> reader.nextString();
            case NUMBER -> number(reader.nextString());
            case BOOLEAN -> reader.nextBoolean();
            default -> {
                reader.nextNull();
                yield NullValue.NULL_VALUE;
            }
        };
    }

    /// Keeps 64-bit integers exact, because ids often exceed the 53 bits of a `double`.
    private static Object number(String text) {
        boolean isInteger = text.indexOf('.') < 0 && text.indexOf('e') < 0 && text.indexOf('E') < 0;
        if (isInteger && text.length() <= MAX_INTEGER_LENGTH) {
            var integer = new BigInteger(text);
            if (integer.bitLength() < Long.SIZE) {
                return integer.longValue();
            }
            if (integer.signum() > 0 && integer.bitLength() == Long.SIZE) {
                return UnsignedLong.valueOf(integer);
            }
        }
        double number = Double.parseDouble(text);
        // The CEL library orders -0.0 before the integer 0.
        return number == 0 ? 0.0 : number;
    }

    private void countValue() {
        counter.add(VALUE_STEPS);
        if (++values > MAX_VALUES) {
            throw new StepCounter.LimitExceededError();
        }
    }
}
