// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FieldOptions.OptionRetention;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.OptionElement.OptionPrimitive;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Encodes the options that [OptionText] stored, as protoc does.
///
/// An option that is not declared, or whose value does not fit its declaration, stays text.
/// Confluent's registry accepts such options, and they do not affect records. Not thread-safe.
final class OptionEncoder {

    /// @param bytes the encoded options message, such as a `FieldOptions`
    /// @param unresolved the options that could not be encoded
    record Encoded(ByteString bytes, List<String> unresolved) {}

    private static final Encoded EMPTY = new Encoded(ByteString.EMPTY, List.of());

    private final TypeIndex types;
    private final WorkBudget budget;
    private final Map<String, Encoded> cache = new HashMap<>();

    OptionEncoder(TypeIndex types, WorkBudget budget) {
        this.types = types;
        this.budget = budget;
    }

    /// @param scope the full name from which relative names of extensions are resolved
    Encoded encode(String scope, Message options) throws InvalidSchemaException {
        var texts = OptionText.stored(options);
        if (texts.isEmpty()) {
            return EMPTY;
        }
        var type = options.getDescriptorForType();
        String key = type.getName() + " " + scope + " " + texts;
        budget.spend(8 + key.length() / 8);
        var encoded = cache.get(key);
        if (encoded == null) {
            encoded = encodeAll(scope, type, texts);
            cache.put(key, encoded);
        }
        return encoded;
    }

    private Encoded encodeAll(String scope, Descriptor type, List<String> texts)
            throws InvalidSchemaException {
        var parts = new ArrayList<ByteString>();
        var unresolved = new ArrayList<String>();
        for (String text : texts) {
            DescriptorChecker.refuseEditions(
                    text.startsWith("features.") || text.startsWith("features "));
            if (text.equals("message_set_wire_format = true")) {
                throw new InvalidSchemaException(
                        scope + ": message_set_wire_format is not supported");
            }
            var out = new WireWriter(Integer.MAX_VALUE, budget);
            try {
                message(out, scope, type, OptionText.parse(text, budget));
                parts.add(ByteString.copyFrom(out.toByteArray()));
            } catch (InvalidDataException e) {
                unresolved.add(text);
            }
        }
        return new Encoded(ByteString.copyFrom(parts), unresolved);
    }

    private void message(WireWriter out, String scope, Descriptor type, Object value)
            throws InvalidDataException {
        if (value instanceof OptionElement option) {
            String name = option.getName();
            int dot = name.indexOf('.');
            if (option.isParenthesized()) {
                field(out, scope, extension(scope, type, name), OptionText.valueOf(option));
            } else if (dot > 0) {
                var rest =
                        new OptionElement(
                                name.substring(dot + 1),
                                option.getKind(),
                                option.getValue(),
                                false);
                field(out, scope, types.field(type, name.substring(0, dot)), rest);
            } else {
                field(out, scope, types.field(type, name), OptionText.valueOf(option));
            }
        } else if (value instanceof Map<?, ?> map) {
            for (var entry : map.entrySet()) {
                String name = entry.getKey().toString();
                var field =
                        name.startsWith("[")
                                ? extension(scope, type, name.substring(1, name.length() - 1))
                                : types.field(type, name);
                field(out, scope, field, entry.getValue());
            }
        } else {
            throw new InvalidDataException("expected a message");
        }
    }

    private @Nullable FieldDescriptor extension(String scope, Descriptor type, String name) {
        if (name.startsWith(".")) {
            return types.extension(type, name.substring(1));
        }
        for (int end = scope.length(); end > 0; end = scope.lastIndexOf('.', end - 1)) {
            budget.spend(1 + (end + name.length()) / 32);
            var extension = types.extension(type, scope.substring(0, end) + "." + name);
            if (extension != null) {
                return extension;
            }
        }
        return types.extension(type, name);
    }

    private void field(WireWriter out, String scope, @Nullable FieldDescriptor field, Object value)
            throws InvalidDataException {
        if (field == null) {
            throw new InvalidDataException("the option is not declared");
        }
        if (isOmitted(field)) {
            return;
        }
        if (value instanceof List<?> list && field.isRepeated()) {
            for (Object item : list) {
                field(out, scope, field, item);
            }
        } else if (field.getJavaType() == JavaType.MESSAGE) {
            int start = out.begin(field);
            message(out, scope, field.getMessageType(), value);
            out.end(field, start);
        } else if (WireReader.wireType(field) == WIRETYPE_LENGTH_DELIMITED
                && value instanceof String text) {
            out.bytes(field, text.getBytes(ISO_8859_1));
        } else if (value instanceof OptionPrimitive || value instanceof String) {
            String word =
                    (value instanceof OptionPrimitive primitive ? primitive.getValue() : value)
                            .toString();
            String number =
                    field.getType() == FieldDescriptor.Type.ENUM
                            ? word
                            : word.replace("inf", "Infinity").replace("nan", "NaN");
            out.number(field, NumericValues.parse(field, number, budget));
        } else {
            throw new InvalidDataException("expected a scalar");
        }
    }

    /// Returns whether protoc leaves an option out of generated code.
    static boolean isOmitted(FieldDescriptor field) {
        return field.getOptions().getRetention() == OptionRetention.RETENTION_SOURCE
                || field.getName().equals("uninterpreted_option");
    }
}
