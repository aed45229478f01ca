// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Base64;

/// Converts an encoded message to Protobuf's JSON mapping, with the field names of the schema.
///
/// A well-known type whose value the mapping cannot express, such as a timestamp after the year
/// 9999, is printed as an ordinary object, so that the record can still be inspected.
final class JsonPrinter {
    private final BoundedJson.LimitedWriter out;
    private final TypeIndex types;
    private final WorkBudget budget;
    private boolean atContainerStart;

    private JsonPrinter(int maxChars, TypeIndex types, WorkBudget budget) {
        this.out = new BoundedJson.LimitedWriter(maxChars);
        this.types = types;
        this.budget = budget;
    }

    static String print(
            Descriptor type, ByteBuffer message, int maxChars, TypeIndex types, WorkBudget budget)
            throws InvalidDataException {
        var printer = new JsonPrinter(maxChars, types, budget);
        printer.message(MessageView.of(type, message, 0, types, budget));
        return printer.out.toString();
    }

    private void message(MessageView message) throws InvalidDataException {
        var form = JsonForm.of(message.type());
        switch (form) {
            case OBJECT -> object(message);
            case ANY -> any(message);
            case TIMESTAMP, DURATION -> time(message, form);
            case FIELD_MASK -> fieldMask(message);
            case SINGLE_FIELD -> field(message, message.type().findFieldByNumber(1));
            case VALUE -> {
                var fields = message.fields();
                if (fields.isEmpty()) {
                    write("null");
                } else {
                    field(message, fields.getFirst());
                }
            }
        }
    }

    private void object(MessageView message) throws InvalidDataException {
        open("{");
        properties(message);
        write("}");
    }

    private void properties(MessageView message) throws InvalidDataException {
        for (var field : message.fields()) {
            property(field.isExtension() ? "[" + field.getFullName() + "]" : field.getName());
            field(message, field);
        }
    }

    private void field(MessageView message, FieldDescriptor field) throws InvalidDataException {
        if (field.isMapField()) {
            open("{");
            message.forEach(
                    field,
                    value -> {
                        var entry = (MessageView) value;
                        property(entry.text(1));
                        field(entry, entry.type().findFieldByNumber(2));
                    });
            write("}");
        } else if (field.isRepeated()) {
            open("[");
            message.forEach(
                    field,
                    value -> {
                        separate();
                        value(field, value);
                    });
            write("]");
        } else {
            value(field, message.get(field));
        }
    }

    private void value(FieldDescriptor field, Object value) throws InvalidDataException {
        switch (value) {
            case MessageView nested -> message(nested);
            case ByteBuffer bytes ->
                    string(
                            field.getType() == FieldDescriptor.Type.STRING
                                    ? new String(copy(bytes), UTF_8)
                                    : Base64.getEncoder().encodeToString(copy(bytes)));
            default -> number(field, (Long) value);
        }
    }

    private void number(FieldDescriptor field, long bits) throws InvalidDataException {
        budget.spend(2);
        String text = NumericValues.format(field, bits);
        boolean quoted =
                switch (field.getJavaType()) {
                    case LONG -> true;
                    case ENUM -> field.getEnumType().findValueByNumber((int) bits) != null;
                    default -> NumericValues.isNonFinite(text);
                };
        write(JsonForm.isNullValue(field) ? "null" : quoted ? '"' + text + '"' : text);
    }

    private void any(MessageView any) throws InvalidDataException {
        open("{");
        if (!any.fields().isEmpty()) {
            String url = any.text(1);
            property("@type");
            string(url);
            var type = types.messageAt(url);
            var valueField = any.type().findFieldByNumber(2);
            if (type == null) {
                property("value");
                field(any, valueField);
            } else {
                var content =
                        MessageView.of(
                                type,
                                (ByteBuffer) any.get(valueField),
                                any.depth() + 1,
                                types,
                                budget);
                if (JsonForm.of(type) == JsonForm.OBJECT) {
                    properties(content);
                } else {
                    property("value");
                    message(content);
                }
            }
        }
        write("}");
    }

    private void time(MessageView message, JsonForm form) throws InvalidDataException {
        budget.spend(20);
        long seconds = Long.parseLong(message.text(1));
        int nanos = Integer.parseInt(message.text(2));
        if (form == JsonForm.TIMESTAMP && Timestamps.isValid(seconds, nanos)) {
            string(Instant.ofEpochSecond(seconds, nanos).toString());
        } else if (form == JsonForm.DURATION && Durations.isValid(seconds, nanos)) {
            string(
                    Durations.toString(
                            Duration.newBuilder().setSeconds(seconds).setNanos(nanos).build()));
        } else {
            object(message);
        }
    }

    private void fieldMask(MessageView mask) throws InvalidDataException {
        open("\"");
        mask.forEach(
                mask.type().findFieldByNumber(1),
                path -> {
                    separate();
                    escaped(Literals.jsonName(new String(copy((ByteBuffer) path), UTF_8)));
                });
        write("\"");
    }

    private byte[] copy(ByteBuffer bytes) throws InvalidDataException {
        try {
            // A character takes at most three bytes.
            out.checkCapacity(bytes.remaining() / 3);
        } catch (IOException e) {
            throw new InvalidDataException(String.valueOf(e.getMessage()));
        }
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(copy);
        return copy;
    }

    private void property(String name) throws InvalidDataException {
        separate();
        string(name);
        write(":");
    }

    private void string(String text) throws InvalidDataException {
        write("\"");
        escaped(text);
        write("\"");
    }

    /// Escapes in parts, because the result can be six times as long as the text.
    private void escaped(String text) throws InvalidDataException {
        int partChars = 4096;
        for (int start = 0; start < text.length(); start += partChars) {
            String part = text.substring(start, Math.min(text.length(), start + partChars));
            write(new String(JsonStringEncoder.getInstance().quoteAsString(part)));
        }
    }

    private void open(String bracket) throws InvalidDataException {
        write(bracket);
        atContainerStart = true;
    }

    private void separate() throws InvalidDataException {
        write(atContainerStart ? "" : ",");
    }

    private void write(String text) throws InvalidDataException {
        budget.spend(1 + text.length() / 8);
        atContainerStart = false;
        try {
            out.write(text);
        } catch (IOException e) {
            throw new InvalidDataException(String.valueOf(e.getMessage()));
        }
    }
}
