// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Converts encoded options to text that depends only on their values. Fields without a declaration
/// are left out, because they have no name.
final class OptionDecoder {
    private final TypeIndex types;
    private final WorkBudget budget;

    OptionDecoder(TypeIndex types, WorkBudget budget) {
        this.types = types;
        this.budget = budget;
    }

    /// Returns the options, each as `name = value`, in the order of their numbers.
    List<String> decode(Descriptor type, byte[] bytes) throws InvalidSchemaException {
        if (bytes.length == 0) {
            return List.of();
        }
        try {
            var message = MessageView.of(type, ByteBuffer.wrap(bytes), 0, types, budget);
            var options = new ArrayList<String>();
            for (var field : message.fields()) {
                String name =
                        field.isExtension() ? "(" + field.getFullName() + ")" : field.getName();
                for (String value : values(message, field)) {
                    budget.spend(name.length() / 4);
                    options.add(name + " = " + value);
                }
            }
            return options;
        } catch (InvalidDataException e) {
            throw new InvalidSchemaException("an option is invalid: " + e.getMessage());
        }
    }

    private List<String> values(MessageView message, FieldDescriptor field)
            throws InvalidDataException {
        var values = new ArrayList<String>();
        if (!OptionEncoder.isOmitted(field)) {
            message.forEach(
                    field,
                    value -> {
                        String text =
                                switch (value) {
                                    case MessageView nested -> aggregate(nested);
                                    case ByteBuffer bytes ->
                                            Literals.quote(ByteString.copyFrom(bytes));
                                    default -> {
                                        String number = NumericValues.format(field, (Long) value);
                                        yield field.getType() == FieldDescriptor.Type.ENUM
                                                ? number
                                                : Literals.nonFiniteToProto(number);
                                    }
                                };
                        budget.spend(6 + text.length() / 8);
                        values.add(text);
                    });
        }
        if (field.isMapField()) {
            Collections.sort(values);
        }
        return values;
    }

    private String aggregate(MessageView message) throws InvalidDataException {
        var items = new ArrayList<String>();
        for (var field : message.fields()) {
            var values = values(message, field);
            if (!values.isEmpty()) {
                String name =
                        field.isExtension() ? "[" + field.getFullName() + "]" : field.getName();
                items.add(
                        name
                                + ": "
                                + (field.isRepeated()
                                        ? OptionText.enclose("[", values, "]", budget)
                                        : values.getFirst()));
            }
        }
        return OptionText.enclose("{", items, "}", budget);
    }
}
