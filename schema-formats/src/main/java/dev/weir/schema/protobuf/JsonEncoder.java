// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;

import java.text.ParseException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Locale;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Encodes a message from Protobuf's JSON mapping, and from the other forms of [JsonPrinter].
final class JsonEncoder {
    private static final Pattern DURATION = Pattern.compile("-?\\d{1,12}(\\.\\d{1,9})?s");
    private static final Pattern UPPER_CASE = Pattern.compile("[A-Z]");

    private final WireWriter out;
    private final TypeIndex types;
    private final WorkBudget budget;
    private GenericDescriptor location;

    private JsonEncoder(Descriptor type, WireWriter out, TypeIndex types, WorkBudget budget) {
        this.out = out;
        this.types = types;
        this.budget = budget;
        this.location = type;
    }

    static void encode(
            Descriptor type, String json, WireWriter out, TypeIndex types, WorkBudget budget)
            throws InvalidDataException {
        // A repeated message takes two levels of JSON.
        JsonNode tree = BoundedJson.read(json, 2 * SchemaLimits.MAX_DEPTH + 2, budget);
        var encoder = new JsonEncoder(type, out, types, budget);
        try {
            encoder.message(type, tree, 0);
        } catch (InvalidDataException e) {
            throw new InvalidDataException(encoder.location.getFullName() + ": " + e.getMessage());
        }
    }

    private void message(Descriptor type, JsonNode json, int depth) throws InvalidDataException {
        WireReader.checkDepth(depth);
        var form = JsonForm.of(type);
        switch (form) {
            case OBJECT -> object(type, json, false, depth);
            case ANY -> any(type, json, depth);
            case SINGLE_FIELD -> field(type.findFieldByNumber(1), json, depth);
            case VALUE -> field(type.findFieldByNumber(valueFieldNumber(json)), json, depth);
            case FIELD_MASK -> fieldMask(type.findFieldByNumber(1), text(json));
            case TIMESTAMP, DURATION -> {
                budget.spend(20);
                if (json.isObject()) {
                    object(type, json, false, depth);
                } else if (form == JsonForm.TIMESTAMP) {
                    timestamp(type, text(json));
                } else {
                    duration(text(json));
                }
            }
        }
    }

    /// Returns the field of `google.protobuf.Value` that holds this kind of JSON.
    private static int valueFieldNumber(JsonNode json) {
        return switch (json.getNodeType()) {
            case NUMBER -> 2;
            case STRING -> 3;
            case BOOLEAN -> 4;
            case OBJECT -> 5;
            case ARRAY -> 6;
            default -> 1;
        };
    }

    private void object(Descriptor type, JsonNode json, boolean inAny, int depth)
            throws InvalidDataException {
        expect(json.isObject(), "an object", json);
        // Serializers write fields in this order, and equal keys must be equal bytes.
        var values =
                new TreeMap<FieldDescriptor, JsonNode>(
                        Comparator.comparingInt(FieldDescriptor::getNumber));
        var oneofs = new HashSet<OneofDescriptor>();
        for (var property : json.properties()) {
            budget.spend(8);
            if (inAny && property.getKey().equals("@type")) {
                continue;
            }
            var field = types.field(type, property.getKey());
            if (field == null) {
                throw new InvalidDataException("there is no field \"" + property.getKey() + "\"");
            }
            if (property.getValue().isNull() && !holdsNull(field)) {
                continue;
            }
            if (values.put(field, property.getValue()) != null) {
                throw new InvalidDataException("the field " + field.getName() + " is set twice");
            }
            var oneof = field.getRealContainingOneof();
            if (oneof != null && !oneofs.add(oneof)) {
                throw new InvalidDataException(
                        "several fields of the oneof " + oneof.getName() + " are set");
            }
        }
        for (var entry : values.entrySet()) {
            location = entry.getKey();
            field(entry.getKey(), entry.getValue(), depth);
        }
    }

    private static boolean holdsNull(FieldDescriptor field) {
        return !field.isRepeated()
                && (JsonForm.isNullValue(field)
                        || (field.getType() == FieldDescriptor.Type.MESSAGE
                                && JsonForm.of(field.getMessageType()) == JsonForm.VALUE));
    }

    private void field(FieldDescriptor field, JsonNode json, int depth)
            throws InvalidDataException {
        if (field.isMapField()) {
            map(field, json, depth);
            return;
        }
        if (!field.isRepeated()) {
            value(field, json, field.hasPresence(), depth);
            return;
        }
        expect(json.isArray(), "an array", json);
        if (field.isPacked() && !json.isEmpty()) {
            int start = out.begin(field);
            for (JsonNode item : json) {
                out.numberWithoutTag(field, number(field, item));
            }
            out.end(field, start);
        } else {
            for (JsonNode item : json) {
                value(field, item, true, depth);
            }
        }
    }

    private void map(FieldDescriptor field, JsonNode json, int depth) throws InvalidDataException {
        expect(json.isObject(), "an object", json);
        var key = field.getMessageType().findFieldByNumber(1);
        for (var property : json.properties()) {
            int start = out.begin(field);
            if (key.getType() == FieldDescriptor.Type.STRING) {
                out.bytes(key, utf8(property.getKey()));
            } else {
                out.number(key, NumericValues.parse(key, property.getKey(), budget));
            }
            value(
                    field.getMessageType().findFieldByNumber(2),
                    property.getValue(),
                    true,
                    depth + 1);
            out.end(field, start);
        }
    }

    private void value(FieldDescriptor field, JsonNode json, boolean writesZero, int depth)
            throws InvalidDataException {
        switch (field.getJavaType()) {
            case MESSAGE -> {
                var outer = location;
                int start = out.begin(field);
                message(field.getMessageType(), json, depth + 1);
                out.end(field, start);
                location = outer;
            }
            case STRING, BYTE_STRING -> {
                byte[] bytes =
                        field.getType() == FieldDescriptor.Type.STRING
                                ? utf8(text(json))
                                : base64(text(json));
                if (writesZero || bytes.length > 0) {
                    out.bytes(field, bytes);
                }
            }
            default -> {
                long bits = number(field, json);
                if (writesZero || bits != 0) {
                    out.number(field, bits);
                }
            }
        }
    }

    private long number(FieldDescriptor field, JsonNode json) throws InvalidDataException {
        if (json.isNull() && JsonForm.isNullValue(field)) {
            return 0;
        }
        expect(json.isValueNode() && !json.isNull(), "a scalar", json);
        return NumericValues.parse(field, json.asText(), budget);
    }

    private void any(Descriptor any, JsonNode json, int depth) throws InvalidDataException {
        expect(json.isObject(), "an object", json);
        if (json.isEmpty()) {
            return;
        }
        JsonNode url = json.path("@type");
        expect(url.isTextual(), "a string in \"@type\"", url);
        field(any.findFieldByNumber(1), url, depth);
        var type = types.messageAt(url.asText());
        var valueField = any.findFieldByNumber(2);
        boolean inline = type != null && JsonForm.of(type) == JsonForm.OBJECT;
        if (!inline && (json.size() != 2 || !json.has("value"))) {
            throw new InvalidDataException(
                    "expected only \"@type\" and \"value\", because "
                            + url.asText()
                            + (type == null ? " is not in the schema" : " is a well-known type"));
        }
        if (type == null) {
            field(valueField, json.path("value"), depth);
            return;
        }
        int start = out.begin(valueField);
        if (inline) {
            object(type, json, true, depth + 1);
        } else {
            message(type, json.path("value"), depth + 1);
        }
        out.end(valueField, start);
    }

    private void timestamp(Descriptor type, String text) throws InvalidDataException {
        Instant time;
        try {
            time = Instant.parse(text);
        } catch (DateTimeException e) {
            throw new InvalidDataException(
                    "\"" + text + "\" is not a time such as 2024-01-31T12:00:00Z");
        }
        long seconds = time.getEpochSecond();
        int nanos = time.getNano();
        if (!Timestamps.isValid(seconds, nanos)) {
            throw new InvalidDataException(text + " is outside the years 1 to 9999");
        }
        if (seconds != 0) {
            out.number(type.findFieldByNumber(1), seconds);
        }
        if (nanos != 0) {
            out.number(type.findFieldByNumber(2), nanos);
        }
    }

    private void duration(String text) throws InvalidDataException {
        if (!DURATION.matcher(text).matches()) {
            throw new InvalidDataException("\"" + text + "\" is not a duration such as 1.5s");
        }
        try {
            out.raw(Durations.parse(text).toByteArray());
        } catch (ParseException e) {
            throw new InvalidDataException(text + " is longer than 10,000 years");
        }
    }

    private void fieldMask(FieldDescriptor paths, String text) throws InvalidDataException {
        budget.spend(2L * text.length());
        int start = 0;
        while (start < text.length()) {
            int comma = text.indexOf(',', start);
            int end = comma < 0 ? text.length() : comma;
            out.bytes(
                    paths,
                    utf8(
                            UPPER_CASE
                                    .matcher(text.substring(start, end))
                                    .replaceAll("_$0")
                                    .toLowerCase(Locale.ROOT)));
            start = end + 1;
        }
    }

    private static byte[] utf8(String text) throws InvalidDataException {
        byte[] bytes = text.getBytes(UTF_8);
        if (!new String(bytes, UTF_8).equals(text)) {
            throw new InvalidDataException("the string has an unpaired surrogate");
        }
        return bytes;
    }

    private static byte[] base64(String text) throws InvalidDataException {
        try {
            return Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/'));
        } catch (IllegalArgumentException e) {
            throw new InvalidDataException("the string is not valid Base64");
        }
    }

    private static String text(JsonNode json) throws InvalidDataException {
        expect(json.isTextual(), "a string", json);
        return json.asText();
    }

    private static void expect(boolean condition, String expected, JsonNode json)
            throws InvalidDataException {
        if (!condition) {
            throw new InvalidDataException(
                    "expected "
                            + expected
                            + ", but the value is "
                            + json.getNodeType().name().toLowerCase(Locale.ROOT));
        }
    }
}
