// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;

import dev.weir.broker.foundation.error.MessageSanitizer;

import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Explains why protobuf's JSON parser has refused a number or a boolean. The parser's own message,
/// such as "Not an int32 value", names neither the field nor what it accepts.
final class JsonFieldErrors {

    /// The depth at which the parser gives up, too.
    private static final int MAX_DEPTH = 100;

    private JsonFieldErrors() {}

    /// Returns a message for the first invalid number or boolean of a request, if it has one.
    static Optional<String> find(String request, Descriptor type) {
        try {
            return inMessage(JsonParser.parseString(request), type, 0);
        } catch (JsonParseException _) {
            return Optional.empty();
        }
    }

    private static Optional<String> inMessage(JsonElement json, Descriptor type, int depth) {
        if (!(json instanceof JsonObject object) || depth > MAX_DEPTH) {
            return Optional.empty();
        }
        return type.getFields().stream()
                .flatMap(
                        field ->
                                Stream.of(field.getJsonName(), field.getName())
                                        .distinct()
                                        .filter(object::has)
                                        .flatMap(
                                                name ->
                                                        inField(
                                                                name,
                                                                object.get(name),
                                                                field,
                                                                depth)
                                                                .stream()))
                .findFirst();
    }

    private static Optional<String> inField(
            String name, JsonElement json, FieldDescriptor field, int depth) {
        if (field.isMapField()) {
            var valueField = field.getMessageType().findFieldByName("value");
            return !(json instanceof JsonObject map)
                    ? Optional.empty()
                    : map.entrySet().stream()
                            .flatMap(
                                    each ->
                                            inValue(
                                                    MessageSanitizer.quote(each.getKey()),
                                                    each.getValue(),
                                                    valueField,
                                                    depth)
                                                    .stream())
                            .findFirst();
        }
        var values = json instanceof JsonArray array ? array.asList() : List.of(json);
        return values.stream()
                .flatMap(each -> inValue(name, each, field, depth).stream())
                .findFirst();
    }

    private static Optional<String> inValue(
            String name, JsonElement json, FieldDescriptor field, int depth) {
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            return inMessage(json, field.getMessageType(), depth + 1);
        }
        if (!json.isJsonPrimitive()) {
            return Optional.empty();
        }
        var text = json.getAsString();
        var accepted =
                switch (field.getJavaType()) {
                    case INT ->
                            isValid(text, BigDecimal::intValueExact)
                                    ? ""
                                    : "a whole number of at most 2147483647";
                    case LONG ->
                            isValid(text, BigDecimal::longValueExact)
                                    ? ""
                                    : "a whole number of at most 18 digits";
                    case FLOAT, DOUBLE -> isValid(text, BigDecimal::doubleValue) ? "" : "a number";
                    case BOOLEAN ->
                            text.equals("true") || text.equals("false") ? "" : "true or false";
                    default -> "";
                };
        return accepted.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "%s must be %s, not %s"
                                .formatted(name, accepted, MessageSanitizer.quote(text)));
    }

    private static boolean isValid(String text, Function<BigDecimal, Number> conversion) {
        try {
            // Unlike the constructor of BigDecimal, this limits the digits and the exponent.
            var _ = conversion.apply(new JsonPrimitive(text).getAsBigDecimal());
            return true;
        } catch (NumberFormatException | ArithmeticException _) {
            return false;
        }
    }
}
