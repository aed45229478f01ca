// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.DescriptorProtos.FieldOptions;
import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Message;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.OptionElement.OptionPrimitive;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Formats options, and stores them as text in a descriptor's `uninterpreted_option`.
///
/// An option can be encoded only after the file's types are resolved, and the canonical text keeps
/// the order and spelling of the source.
final class OptionText {
    private static final int UNINTERPRETED = FieldOptions.UNINTERPRETED_OPTION_FIELD_NUMBER;

    private OptionText() {}

    /// Adds options to the builder of a file, message, field or other declaration.
    static void store(Message.Builder declaration, List<OptionElement> options, WorkBudget budget) {
        if (options.isEmpty()) {
            return;
        }
        var field = declaration.getDescriptorForType().findFieldByName("options");
        var builder = ((Message) declaration.getField(field)).toBuilder();
        for (var option : options) {
            budget.spend(30);
            builder.addRepeatedField(
                    field.getMessageType().findFieldByNumber(UNINTERPRETED),
                    UninterpretedOption.newBuilder()
                            .setAggregateValue(format(option, budget))
                            .build());
        }
        declaration.setField(field, builder.build());
    }

    /// Returns the stored options, each as `name = value`.
    static List<String> stored(Message options) {
        if (options.getSerializedSize() == 0) {
            return List.of();
        }
        var field = options.getDescriptorForType().findFieldByNumber(UNINTERPRETED);
        return ((List<?>) options.getField(field))
                .stream()
                        .map(option -> ((UninterpretedOption) option).getAggregateValue())
                        .toList();
    }

    static OptionElement parse(String option, WorkBudget budget) throws InvalidSchemaException {
        return TextParser.parse("option " + option + ";", budget).getOptions().getFirst();
    }

    /// Returns an option's value in the form that Wire uses inside braces.
    static Object valueOf(OptionElement option) {
        return switch (option.getKind()) {
            case BOOLEAN, NUMBER, ENUM -> new OptionPrimitive(option.getKind(), option.getValue());
            default -> option.getValue();
        };
    }

    private static String format(OptionElement option, WorkBudget budget) {
        String name = option.isParenthesized() ? "(" + option.getName() + ")" : option.getName();
        String text =
                option.getValue() instanceof OptionElement inner
                        ? name + "." + format(inner, budget)
                        : name + " = " + formatValue(valueOf(option), budget);
        budget.spend(text.length() / 8);
        return text;
    }

    private static String formatValue(Object value, WorkBudget budget) {
        return switch (value) {
            case OptionPrimitive primitive -> primitive.getValue().toString();
            case OptionElement option ->
                    formatValue(Map.of(option.getName(), valueOf(option)), budget);
            case Map<?, ?> map -> {
                var items = new ArrayList<String>();
                map.forEach((key, item) -> items.add(key + ": " + formatValue(item, budget)));
                yield enclose("{", items, "}", budget);
            }
            case List<?> list -> {
                var items = new ArrayList<String>();
                list.forEach(item -> items.add(formatValue(item, budget)));
                yield enclose("[", items, "]", budget);
            }
            default -> Literals.quote(Literals.fromByteChars(value.toString()));
        };
    }

    /// Puts each item on an indented line between two brackets.
    static String enclose(String open, List<String> items, String close, WorkBudget budget) {
        if (items.isEmpty()) {
            return open + close;
        }
        String joined = String.join(",\n", items);
        budget.spend(joined.length() / 4);
        return open + "\n  " + joined.replace("\n", "\n  ") + "\n" + close;
    }
}
